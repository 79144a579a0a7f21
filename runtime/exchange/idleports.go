package exchange

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
)

// checkIdlePorts tests the ports that are down and have no message left to try, for example because a
// backup port took them all.
func (e *Exchange) checkIdlePorts() {
	now := time.Now()
	for name, p := range e.sendPorts.All() {
		if !p.NeedsCheck(now) || e.hasMessagesFor(name) {
			continue
		}
		if !e.hasOutageAlert(name) { // another host may have seen the port work
			p.Breaker.DropInheritedOutage()
		}
		e.tasks.Go(func() { p.CheckIdle(e.ctx, e.cfg.BatchCaller, e.cfg.Tenure, name) })
	}
}

// InheritOutage reports a port as untested if it has an open alert from an earlier owner. Call it at
// startup for the ports that the locations send to.
func (e *Exchange) InheritOutage(port string) {
	if p := e.sendPorts.Get(port); p != nil && e.hasOutageAlert(port) {
		p.Breaker.InheritOutage()
	}
}

func (e *Exchange) hasOutageAlert(port string) bool {
	return e.cfg.HasOutageAlert != nil && e.cfg.HasOutageAlert(port)
}

func (e *Exchange) hasMessagesFor(port string) bool {
	for _, r := range e.receivers.all() {
		if ask(r.intake, func(m *intake.Machine) bool { return m.Queues.Retrying()[port] > 0 }) {
			return true
		}
	}
	return false
}
