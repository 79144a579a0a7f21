package delivery

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/kept"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A port's response is stored before the delivery that caused it is committed. If the owner fails
// in between, its successor finds the response, which also proves that the message has arrived. If
// it fails earlier, the message is in doubt like any other.
//
// A response for other ports is a new item in the location's ContentStore, like a resent message.
// A reply to the sender of a request is stored only if the sender can ask for it again.

// responses handles what ports answer to one message. Safe for concurrent use.
type responses struct {
	journal *journal
	fate    *itemFate
	ports   *Ports
	store   *Store
	spool   *spool.Spool
	// replyFrom is the port whose response goes to the sender. It is empty unless the message is a request.
	replyFrom string
	reply     atomic.Pointer[adapterpb.Response]
	// unavailable means that a port has given up for a reason other than the message itself.
	unavailable atomic.Bool
	// relay answers the sender without waiting for the other ports. It is nil unless one has waited.
	relay func(context.Context)
	// declined is the error of a temporary answer for the sender; see answers.go.
	declined atomic.Pointer[error]

	mu    sync.Mutex
	rooms map[string]*spool.Reservation // by port
}

// wantsResponse reports whether the response of a port is needed.
func (p *responses) wantsResponse(port string) bool {
	return len(p.ports.Policy(port).ResponseTo) > 0 || p.repliesFrom(port)
}

// repliesFrom reports whether a port's response goes to the sender of this message.
func (p *responses) repliesFrom(port string) bool {
	if p.replyFrom == "" {
		return false
	}
	deployed := p.ports
	from := p.replyFrom
	for hops := 0; from != "" && hops <= len(deployed.All()); hops++ {
		policy := deployed.Policy(from)
		if policy.Destination.IsPort(port, from) { // a fate may have the port's earlier name
			return true
		}
		from = policy.Backup
	}
	return false
}

// responseID returns the message ID of a port's response. It is the same on every node.
func (p *responses) responseID(port string) string { return pipeline.DerivedID(p.journal.id, port, 0) }

// hasResponse reports whether an earlier delivery has stored everything that is needed of the
// port's response.
func (p *responses) hasResponse(port string) bool {
	routed := len(p.ports.Policy(port).ResponseTo) > 0
	replies := p.repliesFrom(port)
	if key := items.ResendKeyPrefix + p.responseID(port); routed {
		return p.store.Has(key) || p.fate.store.Replica(p.store.Record, key) != nil // stored after the reply
	}
	return replies && p.store.Has(items.ReplyKeyPrefix+p.journal.key())
}

// handleResponse stores the response of a port that has the message. r is nil if the adapter gave
// none.
func (p *responses) handleResponse(ctx context.Context, port string, m *Message, r *adapterpb.Response) error {
	if r == nil {
		r = &adapterpb.Response{Lost: "an earlier attempt arrived without being answered, or the adapter gave no response"}
	}
	if p.repliesFrom(port) {
		p.reply.Store(r)
	}
	if r.GetLost() != "" {
		return p.fate.report(ctx, "response-lost", port, "the message has arrived, but its response is lost: "+r.GetLost())
	}
	if err := p.storeReply(ctx, port, r); err != nil {
		return err
	}
	to := p.ports.Policy(port).ResponseTo
	if len(to) == 0 {
		return nil
	}
	id := p.responseID(port)
	properties := responseProperties(m, port, to)
	p.journal.traceResponse(m, properties)
	item := &adapterpb.Item{Key: items.ResendKeyPrefix + id, Size: bodySize(r), Context: properties}
	if err := p.storeResponse(ctx, kept.Copy{Message: id, Item: item, Content: contentOfResponse(r), Only: true}); errors.Is(err, kept.ErrTooLarge) && ctx.Err() == nil {
		return p.fate.report(ctx, "response-lost", port, "the message has arrived, but its response is lost: "+err.Error())
	} else if err != nil {
		return err
	}
	p.journal.addEvent(Event{Kind: "responded", Port: port, Text: "the response is message " + id})
	return nil
}

// responseProperties returns the properties of a message that its response inherits. Those of
// adapters describe the message's own content, so they stay behind.
func responseProperties(m *Message, port string, to []string) map[string]string {
	properties := maps.Clone(m.GetContext())
	maps.DeleteFunc(properties, func(name, _ string) bool {
		return !strings.HasPrefix(name, "custom.") && !strings.HasPrefix(name, "trace.")
	})
	properties[itemcontext.ResponseOf] = m.GetId()
	properties[itemcontext.ResponsePort] = port
	properties[items.ResendToProperty] = strings.Join(to, ",")
	if name := itemcontext.FileName(m.GetContext(), m.GetParts()[0].GetName()); name != "" {
		properties[itemcontext.Filename] = name
	}
	return properties
}

// tooLargeWait is how long an operator has to make room for a response that is too large to store.
const tooLargeWait = 15 * time.Minute

// storeResponse retries for as long as the store refuses a response, because memory has its only
// copy. It keeps retrying during a drain, and gives up only if a spooled response can never fit.
func (p *responses) storeResponse(ctx context.Context, c kept.Copy) error {
	c.Record = p.store.Record
	if p.store.Contents == nil {
		return fmt.Errorf("location %s cannot store responses", p.journal.to.Location)
	}
	var tooLarge error
	spooled := c.Content.GetParts()[0].GetSpooled() != ""
	began := time.Now()
	err := untilStored(ctx, p.journal, func() error {
		err := p.store.Add(ctx, c)
		cannotFit := spooled && errors.Is(err, kept.ErrTooLarge)
		if cannotFit && time.Since(began) >= tooLargeWait {
			tooLarge = err
			err = nil
		}
		return err
	})
	return cmp.Or(err, tooLarge)
}

func contentOfResponse(r *adapterpb.Response) *adapterpb.Content {
	part := &adapterpb.Part{ContentType: r.GetContentType(), Size: bodySize(r)}
	if spooled := r.GetSpooled(); spooled != nil {
		part.Sha256 = spooled.GetSha256()
		part.Content = spooled.GetContent()
	} else {
		sum := sha256.Sum256(r.GetBody())
		part.Sha256 = sum[:]
		part.Content = &adapterpb.Part_Inline{Inline: r.GetBody()}
	}
	return &adapterpb.Content{Context: r.GetContext(), Parts: []*adapterpb.Part{part}}
}

func bodySize(r *adapterpb.Response) int64 {
	return cmp.Or(r.GetSpooled().GetSize(), int64(len(r.GetBody())))
}

// hold keeps the spool space of a port's latest response until free is called.
func (p *responses) hold(port string, room *spool.Reservation, r *adapterpb.Response) {
	if r.GetSpooled() == nil {
		room.Free()
		return
	}
	room.Grow(bodySize(r))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rooms[port].Free()
	if p.rooms == nil {
		p.rooms = map[string]*spool.Reservation{}
	}
	p.rooms[port] = room
}

// free is called when all sends have ended.
func (p *responses) free() {
	for _, room := range p.rooms {
		room.Free()
	}
}
