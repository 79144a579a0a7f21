package delivery

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A port's response becomes a result for other ports (respond_result.go), a reply to the sender of a request
// (respond_reply.go), or both. Whatever must be stored of it is stored before the call is committed. If the
// owner fails in between, its successor finds the response, which also proves that the message has arrived.
// If it fails earlier, the message is in doubt like any other.

// responses handles what ports answer to one message. Safe for concurrent use.
type responses struct {
	recorder *recorder
	fate     *itemFate
	ports    *Ports
	store    *Store
	spool    *spool.Spool
	lane     string
	// replyFrom is the port whose response goes to the sender. It is empty unless the message is a request,
	// or a call on its way to that port.
	replyFrom string
	reply     atomic.Pointer[adapterpb.Response]
	// unavailable means that a port has given up for a reason other than the message itself.
	unavailable atomic.Bool
	// relay answers the sender without waiting for the other ports. It is nil unless one has waited.
	relay func(context.Context)
	// declined is the error of a temporary answer for the sender; see respond_reply.go.
	declined atomic.Pointer[error]

	// These are for chains of calls. deadline is set for a request whose sender waits, and sender for a
	// call that must answer one. dropped has the ports whose steps have dropped the message.
	senders  *Senders
	deadline time.Time
	sender   *sender
	dropped  sync.Map

	mu    sync.Mutex
	rooms map[string]*spool.Reservation // by port
}

// wantsResponse reports whether the response of a port is needed.
func (p *responses) wantsResponse(port string) bool {
	return len(p.ports.Policy(port).ResponseTo) > 0 || p.repliesFrom(port) || p.resultAt(port).GetFate() != nil
}

// resultAt returns what the ledger has of a port's result, or nil.
func (p *responses) resultAt(port string) *pb.Result {
	return p.fate.current().ProgressAt(port).GetResult()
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

// responseID returns the message ID of a port's response, which survives a rename of the port.
func (p *responses) responseID(port string) string {
	if id := p.resultAt(port).GetMessageId(); id != "" {
		return id
	}
	return pipeline.ResponseID(p.recorder.id, port)
}

// becomesItem reports whether a port's response is delivered as a message of its own.
func (p *responses) becomesItem(port string) bool {
	return len(p.ports.Policy(port).ResponseTo) > 0 || p.passesSenderOn(port)
}

// hasResponse reports whether an earlier delivery has stored everything that is needed of the
// port's response.
func (p *responses) hasResponse(port string) bool {
	replies := p.repliesFrom(port)
	if key := items.ResendKeyPrefix + p.responseID(port); p.becomesItem(port) {
		return p.store.Has(key) || p.fate.store.Replica(p.store.Record, key) != nil // stored after the reply
	}
	return replies && p.store.Has(items.ReplyKeyPrefix+p.recorder.key())
}

// isCall reports whether a port's response is processed and routed together with its request.
func (p *responses) isCall(port string) bool {
	return p.passesSenderOn(port) || p.ports.Policy(port).ResponseRoute != nil
}

// handleResponse keeps the reply of a send that has arrived. It returns the response if that becomes a
// message, and otherwise nil.
func (p *responses) handleResponse(ctx context.Context, s *portSend) (*kept.Copy, error) {
	r := s.last.Response
	if r == nil {
		r = &adapterpb.Response{Lost: "an earlier attempt arrived without being answered, or the adapter gave no response"}
	}
	needed := p.isCall(s.port) || p.resultAt(s.port).GetFate() != nil
	if p.repliesFrom(s.port) && !p.isCall(s.port) {
		p.reply.Store(r)
		if err := p.storeReply(ctx, s.port, r); err != nil {
			return nil, err
		}
	}
	switch {
	case r.GetLost() != "":
		return nil, p.lost(ctx, s.port, r.GetLost(), needed)
	case !needed && len(p.ports.Policy(s.port).ResponseTo) == 0:
		return nil, nil
	}
	return p.asMessage(ctx, s, r)
}

// lost handles a response that is unavailable. If the message needs it to reach the end of its flow, it
// returns a suspension.
func (p *responses) lost(ctx context.Context, port, why string, needed bool) error {
	text := "the message has arrived, but its response is lost: " + why
	if !needed {
		return p.fate.report(ctx, "response-lost", port, text)
	}
	return &suspension{code: reasons.ChainFailed, port: port, reason: fmt.Sprintf("send port %q: %s; resume the message to repeat the call, or discard it", port, text), final: true}
}

// asMessage returns a response in the form in which it is stored and delivered. r may be nil.
func (p *responses) asMessage(ctx context.Context, s *portSend, r *adapterpb.Response) (_ *kept.Copy, err error) {
	request := s.original
	if s.stream != nil {
		if request, err = s.stream.wait(ctx); err != nil {
			return nil, err
		}
	}
	content := s.contentOf(r)
	var properties map[string]string
	if p.isCall(s.port) {
		properties = itemcontext.OfResponse(s.m.GetContext(), s.m.GetId(), s.port, fileNameOf(request))
		properties[itemcontext.ResponseCall] = itemcontext.NextCall(request.GetContext())
		properties[items.LaneProperty] = p.lane
		body := request.GetParts()[0]
		content.Parts = append(content.Parts, &adapterpb.Part{
			Name: fileNameOf(request), ContentType: body.GetContentType(), Size: body.GetSize(), Sha256: body.GetSha256(), Content: body.GetContent(),
		})
		content.Parts = append(content.Parts, request.GetParts()[1:]...)
	} else {
		properties = itemcontext.OfResponse(s.m.GetContext(), s.m.GetId(), s.port, fileNameOf(s.m))
		properties[items.ResendToProperty] = strings.Join(p.ports.Policy(s.port).ResponseTo, ",")
	}
	inherited := itemcontext.Inherited(s.m.GetContext(), r.GetContext())
	maps.Copy(properties, inherited)
	if p.passesSenderOn(s.port) {
		properties[senderProperty] = p.senderAt(s.port)
		if len(inherited) > 0 {
			properties[inheritedProperty] = strings.Join(slices.Sorted(maps.Keys(inherited)), "\n")
		}
	}
	p.recorder.traceResponse(s.m, properties)
	item := &adapterpb.Item{Key: p.responseKey(s.port), Size: bodySize(r), Context: properties}
	p.recorder.rows.noteResult(s.port, p.responseID(s.port))
	return &kept.Copy{Record: p.store.Record, Message: p.responseID(s.port), Item: item, Content: content, Only: true}, nil
}

func (p *responses) responseKey(port string) string {
	return responsekey.Of(p.recorder.sourceItem.GetKey(), p.responseID(port))
}

func fileNameOf(m *Message) string {
	return itemcontext.FileName(m.GetContext(), m.GetParts()[0].GetName())
}

func (p *responses) recordResponse(port string) {
	id := p.responseID(port)
	p.recorder.recordDecision(Event{Kind: "responded", Port: port, Text: "the response is message " + id}, tracking.Decision{Result: id})
}

// checkRoom returns an error if a port's response would have to be stored, and cannot be.
func (p *responses) checkRoom(port string) error {
	if p.store.CheckRoom == nil || !p.becomesItem(port) {
		return nil
	}
	if err := p.store.CheckRoom(); err != nil {
		return fmt.Errorf("not calling, because node %s cannot store the response: %w", p.store.Node, err)
	}
	return nil
}

// tooLargeWait is how long an operator has to make room for a response that is too large to store.
const tooLargeWait = 15 * time.Minute

// storeResponse retries for as long as the store refuses a response, because memory has its only
// copy. It keeps retrying during a drain, and gives up only if a spooled response can never fit.
func (p *responses) storeResponse(ctx context.Context, c kept.Copy, put func(context.Context, kept.Copy) error) error {
	c.Record = p.store.Record
	if p.store.Contents == nil {
		return fmt.Errorf("location %s cannot store responses", p.recorder.to.Location)
	}
	var tooLarge error
	spooled := isSpooled(c.Content)
	began := time.Now()
	err := untilStored(ctx, p.recorder, func() error {
		err := put(ctx, c)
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
