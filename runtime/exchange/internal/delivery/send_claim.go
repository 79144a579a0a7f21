package delivery

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A port with a claim check accepts messages that are too large for its destination. Their
// content is first sent through another port, which writes files. Once that port confirms, the
// original port sends a claim: a small message with the same ID that points to the content.
//
// No claim state is committed. A new owner does not know how far the previous owner got, so it
// probes both ports, as it does after any interrupted send. The names are the same on every
// attempt.

// ClaimType is the content type of a claim.
const ClaimType = "application/vnd.fairlead.claim+json"

// claim is the body of a claim message.
type claim struct {
	Port        string `json:"port"`
	Directory   string `json:"directory,omitempty"`
	Name        string `json:"name"`
	Size        int64  `json:"size"`
	SHA256      string `json:"sha256,omitempty"`
	ContentType string `json:"content_type,omitempty"`
}

// contentSend is a send through a port that stores claim content. It is shared, because several
// ports may need the same content in the same place, and the message may also be routed there.
type contentSend struct {
	done chan struct{} // closed when err is set
	err  error
	// output describes the content that is stored, if steps have produced it.
	output *pb.Output
}

// errContentRouted ends a waiting send of claim content, because a route has delivered the message to that port.
var errContentRouted = errors.New("the port already has the content")

// errTooLarge ends the attempts to send a message without a claim.
var errTooLarge = &suspension{reason: "the message is too large"}

// sendWithClaimCheck sends the message, or its content and then a claim if it is too large.
func (f *fanOut) sendWithClaimCheck(ctx context.Context, s *portSend, check *ports.ClaimCheck, inDoubt bool) error {
	failed := func(why string, final bool) error {
		reason := fmt.Sprintf("send port %q: message is too large, and storing its content through port %q failed: %s", s.port, check.Port, why)
		return cmp.Or(s.recordDoubt(ctx), error(&suspension{port: s.port, reason: reason, final: final}))
	}
	// If the message is in doubt, probe the port first: a consumer that received the claim may
	// already have taken the content.
	if inDoubt || !s.needsClaim(check) {
		if err := s.sendWithRetries(ctx); !errors.Is(err, errTooLarge) {
			return err
		}
	}
	if _, err := claimFor(check, s.m); err != nil {
		return failed(err.Error(), false)
	}
	// The ledger does not record whether an earlier delivery sent the content. However, no
	// consumer can have taken the content before its claim was sent.
	content := f.newSend(check.Port, s.m, nil, inDoubt || !f.first)
	content.doubt.harmless = !content.tracked && !s.mayHaveArrived()
	content.output = sentOutput{current: s.output.current, recorded: s.output.recorded, trackedBy: s}
	content.state = storingContent
	content.afterWait = f.checkContentRouted
	if err := f.sendContent(ctx, content); err != nil {
		if given, ok := errors.AsType[*suspension](err); ok {
			return failed(given.reason, given.final)
		}
		return cmp.Or(s.recordDoubt(ctx), err)
	}
	// An earlier run of the steps may have produced the stored content.
	small, err := claimFor(check, content.output.asRecorded(s.m))
	if err != nil {
		return failed(err.Error(), false)
	}
	s.m = small
	s.state = sendingClaim
	s.output.current = content.output.recorded
	if err := s.recordOutput(ctx, s.progress, s.receipt, s.output.current); err != nil {
		return err
	}
	return s.sendWithRetries(ctx)
}

// needsClaim reports whether the message is known to be too large for the port.
func (s *portSend) needsClaim(check *ports.ClaimCheck) bool {
	size := ports.SizeOf(s.m)
	largest := int64(0)
	if port := s.ports.Get(s.port); port != nil {
		largest = port.Largest.Load()
	}
	aboveThreshold := check.Above > 0 && size > check.Above
	abovePortLimit := largest > 0 && size > largest
	return aboveThreshold || abovePortLimit
}

// sendContent runs a send through a port that stores claim content. The send runs once, however
// many ports need it.
func (f *fanOut) sendContent(ctx context.Context, s *portSend) error {
	if f.checkContentRouted(ctx, s) != nil {
		return nil
	}
	f.mu.Lock()
	send, begun := f.contents[s.port]
	if !begun {
		if f.contents == nil {
			f.contents = map[string]*contentSend{}
		}
		send = &contentSend{done: make(chan struct{})}
		f.contents[s.port] = send
	}
	f.mu.Unlock()
	if begun {
		f.activity.add(-1)
		defer f.activity.add(1)
		select {
		case <-send.done:
			s.output.recorded = send.output
			return send.err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	err := s.sendWithRetries(ctx)
	// A failure is cached until the next pass over the ports, because any send that was set up
	// before this one ended has stale progress.
	defer close(send.done)
	send.output = s.output.recorded
	if errors.Is(err, errContentRouted) {
		return nil
	}
	send.err = err
	// A routed port counts when its delivery is committed. Content that may be from an earlier
	// delivery was counted then.
	if err != nil || slices.Contains(f.fate.current().GetPending(), s.port) {
		return err
	}
	if !s.doubt.inherited || s.doubt.absent {
		s.countSent()
	}
	return nil
}

func (f *fanOut) checkContentRouted(_ context.Context, s *portSend) error {
	if slices.Contains(f.fate.current().GetDelivered(), s.port) {
		return errContentRouted
	}
	return nil
}

// claimFor returns the claim for m. It has the properties of m plus the claim.* properties.
func claimFor(c *ports.ClaimCheck, m *Message) (*Message, error) {
	id, err := uuid.Parse(m.GetId())
	if err != nil {
		return nil, fmt.Errorf("message ID %q: %w", m.GetId(), err)
	}
	part := m.GetParts()[0]
	to := claim{Port: c.Port, Size: part.GetSize(), SHA256: hex.EncodeToString(part.GetSha256()), ContentType: part.GetContentType()}
	whole := &sdk.Message{ID: m.GetId(), Context: m.GetContext()}
	now := time.Unix(id.Time().UnixTime())
	whole.Parts = []sdk.MessagePart{{Name: part.GetName()}} // {{filename}} must expand as it does at the port
	to.Directory, err = c.Directory.ExpandPath(whole, now)
	if err != nil {
		return nil, err
	}
	to.Name, err = c.Name.Expand(whole, now)
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(to)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(body)
	properties := maps.Clone(m.GetContext())
	for name, value := range map[string]string{
		"port": to.Port, "directory": to.Directory, "name": to.Name, "size": strconv.FormatInt(to.Size, 10), "sha256": to.SHA256, "content_type": to.ContentType,
	} {
		delete(properties, "claim."+name) // left over if m was itself a claim
		if value != "" {
			properties["claim."+name] = value
		}
	}
	return &Message{
		Id: m.GetId(), Context: properties, Redelivered: m.GetRedelivered(), Attempted: m.GetAttempted(),
		Parts: []*adapterpb.Part{{
			Name: "claim.json", ContentType: ClaimType, Size: int64(len(body)), Sha256: sum[:], Content: &adapterpb.Part_Inline{Inline: body},
		}},
	}, nil
}
