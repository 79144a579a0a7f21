package exchange

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
)

// portRestart is how long a deployment or failover may keep a port down.
const portRestart = 10 * time.Second

// waker connects a location's queues to the ports and the clock. Its one goroutine waits on behalf of
// all the location's messages.
type waker struct {
	ports   *ports.Set
	intake  *guardedIntake
	timer   *time.Timer
	changed chan struct{} // capacity 1
}

func newWaker(all *ports.Set, in *guardedIntake) *waker {
	return &waker{ports: all, intake: in, timer: time.NewTimer(0), changed: make(chan struct{}, 1)}
}

func (w *waker) run(ctx context.Context) {
	for {
		select {
		case <-w.timer.C:
			w.intake.do(func(m *intake.Machine) { m.Queues.Wake() })
		case <-w.changed:
			w.intake.do(func(m *intake.Machine) { m.Queues.Recheck() })
		case <-ctx.Done():
			return
		}
	}
}

func (w *waker) watch(name string) {
	if port := w.ports.Get(name); port != nil {
		port.Breaker.Watch(w.changed)
	}
}

func (w *waker) turn(name string, a *ports.Attempts) ports.Turn {
	port := w.ports.Get(name)
	if port == nil {
		return ports.Turn{Err: ports.ErrRemoved}
	}
	return port.Breaker.Peek(a, time.Now())
}

func (w *waker) view(name string) intake.PortView {
	port := w.ports.Get(name)
	if port == nil {
		return intake.PortView{}
	}
	now := time.Now()
	since, confirmed := port.Breaker.Outage()
	down := !since.IsZero()
	v := intake.PortView{Closed: down, Unconfirmed: down && !confirmed, DownSince: since, HasRate: port.Policy().HasRate}
	v.Reason, v.Next = port.Policy().PausedAt(now)
	if v.Reason != "" {
		v.Closed = true
		v.Paused = true
		v.Lasting = true
	} else if down {
		state := port.State(name)
		v.Reason = state.LastError
		v.Next = state.RetryAt
		v.Lasting = now.Sub(since) > portRestart
	}
	return v
}
