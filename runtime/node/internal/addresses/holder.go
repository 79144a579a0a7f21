package addresses

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/floatingip"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// announceInterval is the maximum time between announcements. They never stop, because a node cannot
// tell when a partition between itself and a client heals.
const announceInterval = 2 * time.Second

// States of an address.
const (
	stateWaiting = "waiting"
	stateUp      = "up"
	stateFailed  = "failed"
)

// holder claims, adds and renews one address for one tenure.
type holder struct {
	set    *Set
	ip     netip.Addr
	name   string // of the interface, as deployed
	log    *slog.Logger
	cancel context.CancelFunc
	// done is closed when the holder has ended and the address is certain to be gone.
	done chan struct{}

	mu           sync.Mutex
	status       apitypes.AddressStatus
	failingSince time.Time // zero unless the state is failed
}

func (h *holder) run(ctx context.Context) {
	if !h.claim(ctx) {
		return
	}
	for ctx.Err() == nil {
		if err := h.hold(ctx); err != nil {
			h.setStatus(stateFailed, h.name, err.Error())
			pause.For(ctx, renewInterval)
		}
	}
}

// claim waits until the ledger has committed a new claim. It returns false if ctx is done first.
func (h *holder) claim(ctx context.Context) bool {
	m, address := h.set.manager, h.ip.String()
	changes, stop := m.cfg.Replica.Changes()
	defer stop()
	for failures := 0; ctx.Err() == nil; {
		other := ""
		m.cfg.Replica.View(func(s *pb.State) {
			if c := s.GetAddresses()[address]; c.GetIncarnation() != h.set.incarnation {
				other = c.GetNode()
			}
		})
		if other != "" {
			h.setStatus(stateWaiting, h.name, "node "+other+" may still have it")
			select {
			case <-ctx.Done():
			case <-changes:
			}
			continue
		}
		err := m.propose(ctx, &pb.SetAddresses{Incarnation: h.set.incarnation, Claim: []string{address}})
		if err == nil {
			return true
		}
		h.setStatus(stateWaiting, h.name, err.Error())
		pause.For(ctx, pause.Doubling(proposeRetry, renewInterval, failures))
		failures++
	}
	return false
}

// hold keeps the address on its interface until ctx is done or an error occurs. The address is gone
// when it returns.
func (h *holder) hold(ctx context.Context) error {
	m := h.set.manager
	address, err := m.locate(h.ip, h.name)
	if err != nil {
		return err
	}
	if err := m.cfg.Journal.Add(address); err != nil {
		return err
	}
	r := renewal{holder: h, device: m.open(address), name: address.Interface}
	for err == nil && ctx.Err() == nil {
		extended := h.set.lease.Extended()
		if err = r.renew(); err == nil {
			r.wait(ctx, extended)
		}
	}
	r.remove()
	return errors.Join(err, m.cfg.Journal.Forget(address))
}

// renewal is the state of one hold.
type renewal struct {
	*holder
	device device
	name   string
	// skipped means that the lease was too short for the latest renewal.
	skipped bool
	// expires is when the latest lifetime ends. It is zero while the address was not added.
	expires time.Time
	// announcements counts those since the address was added, and announced is the time of the last.
	announcements int
	announced     time.Time
}

// renew renews the address if the lease allows it.
func (r *renewal) renew() error {
	if err := r.device.CheckLink(); err != nil {
		return err
	}
	lapsed := time.Now().After(r.expires)
	lifetime := min(r.set.lease.Left(), floatingip.MaxLifetime).Truncate(time.Second)
	if r.skipped = lifetime < time.Second; r.skipped {
		if lapsed {
			r.setStatus(stateWaiting, r.name, "the node's lease renewal is late")
		}
		return nil
	}
	err := r.device.Renew(lifetime)
	r.expires = time.Now().Add(lifetime)
	if err != nil {
		return err
	}
	if r.skipped = r.set.lease.Left() < lifetime-maxCallTime; r.skipped {
		r.remove() // the call was delayed, so the lifetime reaches too far
		return nil
	}
	if lapsed {
		r.announcements = 0
	}
	r.announce()
	r.setStatus(stateUp, r.name, "")
	return nil
}

// maxCallTime is how long a renewal may take. The leader's wait for an expired lease has more margin
// than this.
const maxCallTime = 100 * time.Millisecond

// announce announces the address if that is due: often at first, because packets get lost.
func (r *renewal) announce() {
	const burst = 5
	if r.announcements >= burst && time.Since(r.announced) < announceInterval {
		return
	}
	if err := r.device.Announce(); err != nil && r.announcements == burst-1 {
		r.log.Warn("cannot announce the floating address; clients may need a minute to find this node", "error", err)
	}
	r.announcements, r.announced = r.announcements+1, time.Now()
}

// wait waits until the next renewal is due.
func (r *renewal) wait(ctx context.Context, extended <-chan struct{}) {
	if !r.skipped {
		extended = nil
	}
	delay := renewInterval
	if untilLast := r.set.lease.Left() - lastRenewal; untilLast > 0 {
		delay = min(delay, untilLast)
	}
	select {
	case <-ctx.Done():
	case <-extended:
	case <-time.After(delay):
	}
}

// remove returns once the address is gone.
func (r *renewal) remove() {
	if r.expires.IsZero() {
		return
	}
	if err := r.device.Remove(); err != nil {
		r.log.Warn("cannot remove the floating address; waiting for it to expire", "error", err)
		time.Sleep(time.Until(r.expires) + floatingip.ExpiryDelay)
	}
	r.expires = time.Time{}
}

func (h *holder) setStatus(state, name, reason string) {
	next := apitypes.AddressStatus{Address: h.ip.String(), Interface: name, State: state, Reason: reason}
	h.mu.Lock()
	previous := h.status
	h.status = next
	if state != stateFailed {
		h.failingSince = time.Time{}
	} else if h.failingSince.IsZero() {
		h.failingSince = time.Now()
	}
	h.mu.Unlock()
	switch {
	case next == previous:
	case state == stateFailed:
		h.log.Error("cannot add the floating address; retrying", "error", reason)
	case state == stateUp:
		h.log.Info("added the floating address", "interface", name)
	default:
		h.log.Debug("waiting for the floating address", "reason", reason)
	}
}
