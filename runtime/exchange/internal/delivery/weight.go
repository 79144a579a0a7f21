package delivery

import (
	"sync/atomic"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
)

// weight adds up the content of a message and the outputs of its steps, for the location's window.
type weight struct {
	bytes atomic.Int64
	// awaited is the number of ports whose steps have yet to run. It is negative if nobody asks.
	awaited atomic.Int64
}

// weigh reports a routed message's size as soon as the steps of its ports have run. A split or streamed
// message keeps the scheduler's estimate.
func (d *Delivery) weigh(m *Message, to []string) {
	if !d.job.Unweighed || d.stream != nil {
		return
	}
	size := ports.SizeOf(m)
	if d.steps.source != nil {
		size += ports.SizeOf(d.steps.source)
	}
	w := &d.activity.weight
	w.bytes.Store(0)
	w.awaited.Store(1)
	for _, port := range to {
		if d.cfg.Ports.HasSteps(port) {
			w.awaited.Add(1)
		}
	}
	d.activity.addWeight(size)
}

func (a *activity) addWeight(size int64) {
	a.weight.bytes.Add(size)
	if a.weight.awaited.Add(-1) == 0 {
		a.scheduler.Weighed(a.key, a.weight.bytes.Load())
	}
}

// leaveWindow must precede a verdict, because a broker may confirm that only after those of earlier
// offers, which the window could be holding back.
func (o *pushedItem) leaveWindow() {
	if o.job.Paced {
		o.scheduler.Decided(o.job.Key())
	}
}
