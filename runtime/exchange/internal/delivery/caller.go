package delivery

import (
	"cmp"
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
)

// portCaller makes the calls to ports for one message. Safe for concurrent use.
type portCaller struct {
	journal  *journal
	fate     *itemFate
	ports    *Ports
	answered answeredBy
}

func (c *portCaller) call(ctx context.Context, r ports.Request) (ports.Reply, error) {
	r.Message = withDeliveryID(r.Message, c.fate.current(), r.Port)
	r.Port = c.portFor(r)
	loops := c.journal.to.Loops
	if loops != nil && r.Op.NeedsContent() {
		loops.Sending(c.journal.sourceItem.GetContext(), r.Port, cmp.Or(r.Message.GetDeliveryId(), r.Message.GetId()))
	}
	reply, err := c.tracedCall(ctx, r)
	if err == nil && r.Op.NeedsContent() { // a staged message stays where it was staged, whoever publishes it
		c.answered.note(r.Port, reply.Destination)
		c.journal.recordDropped(r.Port, reply.Dropped)
	}
	if loops != nil && reply.Written != "" {
		loops.Wrote(c.journal.sourceItem.GetContext(), r.Port, reply.Written)
	}
	if reply.Written != "" && c.journal.hasHistory() {
		if mask := echoMask(r.Message.GetContext(), c.journal.to.HideCredentials); mask != nil {
			reply.Written = mask.Replace(reply.Written)
		}
	}
	return reply, hideEchoed(err, r.Message.GetContext(), c.journal.to.HideCredentials)
}

// portFor returns the port that serves a request. A renamed port removes the markers that were created
// under its former name.
func (c *portCaller) portFor(r ports.Request) string {
	if r.Op != ports.OpUnmark && r.Op != ports.OpRelease {
		return r.Port
	}
	return cmp.Or(c.ports.RenamedTo(nil, c.journal.to.Location, r.Port), r.Port)
}

// ifOpen returns a port if it would send a message immediately, and otherwise nil.
func (p *Ports) ifOpen(name string) *ports.Port {
	if port := p.Get(name); port != nil && port.IsOpen(time.Now()) {
		return port
	}
	return nil
}

func (p *Ports) call(ctx context.Context, r ports.Request) (ports.Reply, error) {
	result := p.Caller.CallBatch(ctx, p.Tenure, []ports.Request{r})[0]
	return result.Reply, result.Err
}
