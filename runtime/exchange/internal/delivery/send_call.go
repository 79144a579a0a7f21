package delivery

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// portCaller makes the calls to ports for one message. Safe for concurrent use.
type portCaller struct {
	recorder *recorder
	fate     *itemFate
	ports    *Ports
	answered answeredBy
}

func (c *portCaller) call(ctx context.Context, r ports.Request) (ports.Reply, error) {
	r.Message = withDeliveryID(r.Message, c.fate.current(), r.Port)
	r.Port = c.portFor(r)
	loops := c.recorder.to.Loops
	if loops != nil && r.Op.NeedsContent() {
		loops.Sending(c.recorder.sourceItem.GetContext(), r.Port, cmp.Or(r.Message.GetDeliveryId(), r.Message.GetId()))
	}
	reply, err := c.tracedCall(ctx, r)
	if err == nil && r.Op.NeedsContent() { // a staged message stays where it was staged, whoever publishes it
		c.answered.note(r.Port, reply.Destination)
		c.recorder.recordDropped(r.Port, reply.Dropped)
	}
	if loops != nil && reply.Written != "" {
		loops.Wrote(c.recorder.sourceItem.GetContext(), r.Port, reply.Written)
	}
	if reply.Written+reply.Address+reply.Answer != "" && c.recorder.hasHistory() {
		if mask := echoMask(r.Message.GetContext(), c.recorder.to.HideCredentials); mask != nil {
			reply.Written = mask.Replace(reply.Written)
			reply.Address = mask.Replace(reply.Address)
			reply.Answer = mask.Replace(reply.Answer)
		}
	}
	return reply, hideEchoed(err, r.Message.GetContext(), c.recorder.to.HideCredentials)
}

// portFor returns the port that serves a request. A renamed port removes the markers that were created
// under its former name.
func (c *portCaller) portFor(r ports.Request) string {
	if r.Op != ports.OpUnmark && r.Op != ports.OpRelease {
		return r.Port
	}
	return cmp.Or(c.ports.RenamedTo(nil, c.recorder.to.Location, r.Port), r.Port)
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

// answeredBy records, for one message, which destination produced each port's latest reply.
// During a deployment, a port's handler and the location's owner do not switch configuration at
// the same moment, so only the handler knows where the message went. Safe for concurrent use.
type answeredBy struct {
	mu      sync.Mutex
	answers []portAnswer
}

type portAnswer struct {
	port        string
	destination uint64
}

func (a *answeredBy) note(port string, destination uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.answers = append(slices.DeleteFunc(a.answers, func(was portAnswer) bool { return was.port == port }), portAnswer{port, destination})
}

// correct updates a change built by DeliveredTo with the destination that actually replied, if any.
func (a *answeredBy) correct(c *pb.FateChange) *pb.FateChange {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, answer := range a.answers {
		if d := c.GetDelivered(); slices.Contains(d.GetPorts(), answer.port) {
			d.Destination = answer.destination
		}
	}
	return c
}

// maskedError replaces the text of an error and keeps its kind.
type maskedError struct {
	text string
	err  error
}

func (e *maskedError) Error() string { return e.text }
func (e *maskedError) Unwrap() error { return e.err }

// hideEchoed masks the credentials among a message's properties in a port's error, which may quote
// the destination. Adapters cannot do that for the names that the user has added.
func hideEchoed(err error, properties map[string]string, hide func(map[string]string) map[string]string) error {
	if err == nil {
		return nil
	}
	if mask := echoMask(properties, hide); mask != nil {
		return &maskedError{mask.Replace(err.Error()), err}
	}
	return err
}

// echoMask returns a replacer for the credentials among a message's properties, or nil if there are none.
func echoMask(properties map[string]string, hide func(map[string]string) map[string]string) *strings.Replacer {
	if hide == nil {
		return nil
	}
	var pairs []string
	values := credential.Echoable(properties, hide(properties))
	if len(values) == 0 {
		return nil
	}
	for _, spelling := range credential.Spellings(values) {
		pairs = append(pairs, spelling, credential.Mask)
	}
	return strings.NewReplacer(pairs...)
}
