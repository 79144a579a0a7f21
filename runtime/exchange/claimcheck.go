package exchange

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A port with a claim check accepts messages that are too large for its destination. Their content
// is sent through another port first, which writes files. When that port has confirmed, the port
// itself is sent a claim: a small message with the same ID that says where the content is.
//
// Nothing about a claim is committed. A new owner does not know how far the former one came, so
// it probes both ports, as after any other interrupted send: the names are the same at every attempt.

// ClaimCheck configures what a port does with large messages.
type ClaimCheck struct {
	// Port is the port that the content goes through.
	Port string
	// Above is the largest size in bytes that is sent without a claim. 0: only the messages that
	// the destination refuses for their size need one.
	Above int64
	// Directory and Name are those of the files that Port writes. Name is different for every
	// message.
	Directory, Name sdk.Template
}

// ClaimType is the content type of a claim.
const ClaimType = "application/vnd.fairlead.claim+json"

// claim is the content of the small message.
type claim struct {
	Port        string `json:"port"`
	Directory   string `json:"directory,omitempty"`
	Name        string `json:"name"`
	Size        int64  `json:"size"`
	SHA256      string `json:"sha256,omitempty"`
	ContentType string `json:"content_type,omitempty"`
}

// claims is the state of a delivery's claim checks.
type claims struct {
	mu sync.Mutex
	// claimed has the ports that are being sent a claim.
	claimed map[string]bool
	// contents has the sends through ports that hold content. Several ports may need the same
	// content in the same place, and the message may go there anyway.
	contents map[string]*contentSend
}

type contentSend struct {
	doneCh chan struct{} // closed when err is set
	err    error
}

// sendThrough sends the message through one port, with a claim if it is too large for the port.
func (d *delivery) sendThrough(ctx context.Context, port string, m *Message, inDoubt bool) error {
	policy := d.r.e.sendPorts.policy(port)
	if policy.HoldsContent {
		return d.sendContent(ctx, port, m, inDoubt)
	}
	check := policy.ClaimCheck
	// In doubt, the port is probed first: with the message its receiver may have taken the content.
	if check == nil || inDoubt || !d.needsClaim(port, check, m) {
		err := d.sendWithRetries(ctx, port, m, inDoubt)
		var s *suspension
		if !errors.As(err, &s) || !s.tooLarge {
			return err
		}
	}
	small, err := check.claimFor(m)
	if err != nil {
		return &suspension{port: port, reason: fmt.Sprintf("send port %q: the message is too large, and its content cannot go through %q: %v", port, check.Port, err)}
	}
	// What a former owner or an earlier resumption has sent is not known here.
	if err := d.sendContent(ctx, check.Port, m, inDoubt || !d.routed); err != nil {
		var s *suspension
		if errors.As(err, &s) {
			return &suspension{port: port, final: s.final, reason: fmt.Sprintf("send port %q: the message is too large, and its content cannot go through %q: %s", port, check.Port, s.reason)}
		}
		return err
	}
	d.setClaimed(port, true)
	defer d.setClaimed(port, false)
	return d.sendWithRetries(ctx, port, small, inDoubt)
}

// needsClaim reports whether the message is known to be too large for the port.
func (d *delivery) needsClaim(port string, check *ClaimCheck, m *Message) bool {
	size, largest := sizeOf(m), d.r.e.sendPorts.get(port).largest.Load()
	return check.Above > 0 && size > check.Above || largest > 0 && size > largest
}

// deliver sends the message through the port, unless the message is too large and the port has a
// claim check. Then the error is a suspension that says so.
func (d *delivery) deliver(ctx context.Context, port string, policy PortPolicy, m *Message) error {
	check := policy.ClaimCheck
	if check == nil || d.isClaimed(port) {
		return d.r.e.cfg.Deliverer.Deliver(ctx, d.r.e.cfg.Tenure, port, m)
	}
	tooLarge := &suspension{port: port, reason: "the message is too large", tooLarge: true}
	if d.needsClaim(port, check, m) {
		return tooLarge
	}
	err := d.r.e.cfg.Deliverer.Deliver(ctx, d.r.e.cfg.Tenure, port, m)
	var refused *sizeError
	if errors.As(err, &refused) {
		d.log().Info("message is too large for the port: its content goes through another one", "port", port, "through", check.Port, "error", err)
		d.r.e.sendPorts.get(port).largest.Store(max(refused.largest, 0))
		return tooLarge
	}
	return err
}

func (d *delivery) isClaimed(port string) bool {
	d.claims.mu.Lock()
	defer d.claims.mu.Unlock()
	return d.claims.claimed[port]
}

func (d *delivery) setClaimed(port string, claimed bool) {
	d.claims.mu.Lock()
	defer d.claims.mu.Unlock()
	if d.claims.claimed == nil {
		d.claims.claimed = map[string]bool{}
	}
	d.claims.claimed[port] = claimed
}

// sendContent sends the message through a port that holds content, once for all that need it there.
func (d *delivery) sendContent(ctx context.Context, port string, m *Message, inDoubt bool) error {
	if slices.Contains(d.currentFate().GetDelivered(), port) {
		return nil // the message was routed there, too
	}
	d.claims.mu.Lock()
	send, begun := d.claims.contents[port]
	if !begun {
		if d.claims.contents == nil {
			d.claims.contents = map[string]*contentSend{}
		}
		send = &contentSend{doneCh: make(chan struct{})}
		d.claims.contents[port] = send
	}
	d.claims.mu.Unlock()
	if begun {
		select {
		case <-send.doneCh:
			return send.err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	defer close(send.doneCh)
	if send.err = d.sendWithRetries(ctx, port, m, inDoubt); send.err != nil {
		d.claims.mu.Lock()
		delete(d.claims.contents, port) // the next attempt at the item tries again
		d.claims.mu.Unlock()
	}
	return send.err
}

// claimFor returns the small message. Its context is the message's own, with the properties
// claim.NAME.
func (c *ClaimCheck) claimFor(m *Message) (*Message, error) {
	id, err := uuid.Parse(m.GetId())
	if err != nil {
		return nil, fmt.Errorf("message ID %q: %w", m.GetId(), err)
	}
	part := m.GetParts()[0]
	to := claim{Port: c.Port, Size: part.GetSize(), SHA256: hex.EncodeToString(part.GetSha256()), ContentType: part.GetContentType()}
	whole, now := &sdk.Message{ID: m.GetId(), Context: m.GetContext()}, time.Unix(id.Time().UnixTime())
	if to.Directory, err = c.Directory.ExpandPath(whole, now); err != nil {
		return nil, err
	}
	if to.Name, err = c.Name.Expand(whole, now); err != nil {
		return nil, err
	}
	body, err := json.Marshal(to)
	if err != nil {
		return nil, err
	}
	sum, properties := sha256.Sum256(body), maps.Clone(m.GetContext())
	for name, value := range map[string]string{
		"port": to.Port, "directory": to.Directory, "name": to.Name, "size": strconv.FormatInt(to.Size, 10), "sha256": to.SHA256, "content_type": to.ContentType,
	} {
		delete(properties, "claim."+name) // of a claim that the message itself was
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
