package alerts

import (
	"fmt"

	"github.com/fairlead-io/fairlead/internal/control/counter"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// counters adds an alert for each of a port's counters that blocks messages, or soon will.
func (l *list) counters(p *api.PortStatus) {
	if p.Numbering == nil {
		return
	}
	for _, c := range p.Numbering.Counters {
		if a := counterAlert(c); a.typ != "" {
			a.id = counterID(a.typ, c.Name)
			a.title = "port " + p.Name + " uses counter " + c.Name + ", which " + a.title
			a.command = "fairlead counter show " + c.Name
			l.add(subject{"port", p.Name}, a)
		}
	}
}

func counterID(typ, name string) string { return typ + "/" + name }

// counterAlert returns a counter's most urgent problem, or the zero value.
func counterAlert(c apitypes.CounterStatus) alert {
	const (
		moreNumbers = "raise max or digits, or set wrap: true if the partner accepts repeated numbers"
		fewerKeys   = "check its per setting, and forget the keys that are no longer used"
	)
	numberLimit := fmt.Sprintf("its largest number is %d", c.Max)
	keyLimit := fmt.Sprintf("its limit is %d keys", counter.MaxKeys)
	switch {
	case c.Hold != "":
		return alert{typ: typeCounterHeld, title: "is on hold", cause: c.Hold, action: "find the last numbers that were sent, then set or release the counter"}
	case c.Next > c.Max:
		return alert{typ: typeCounterExhausted, title: "has run out of numbers", cause: numberLimit, action: moreNumbers}
	case c.Keys >= counter.MaxKeys:
		return alert{typ: typeCounterExhausted, title: "has run out of keys", cause: keyLimit, action: fewerKeys}
	case !c.Wrap && c.Next > c.Max-c.Max/100:
		return alert{typ: typeCounterLow, title: "has used 99% of its numbers", cause: numberLimit, action: moreNumbers}
	case c.Keys >= counter.MaxKeys*9/10:
		return alert{typ: typeCounterLow, title: "has used 90% of its keys", cause: keyLimit, action: fewerKeys}
	}
	return alert{}
}
