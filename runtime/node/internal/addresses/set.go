package addresses

import (
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// closeTimeout is how long Close and AwaitRelease wait. Safety does not depend on it, because the claim
// lasts until the address is gone.
const closeTimeout = time.Second

// Lease is the lease under which addresses are renewed; see ownership.Lease.
type Lease interface {
	Left() time.Duration
	Extended() <-chan struct{}
}

// Set holds the addresses of one group during one tenure. Safe for concurrent use.
type Set struct {
	manager     *Manager
	ctx         context.Context
	cancel      context.CancelFunc
	incarnation string
	lease       Lease
	log         *slog.Logger

	mu      sync.Mutex
	holders map[config.Address]*holder
}

// NewSet returns an empty set. Its addresses are removed when ctx is done. A nil manager's set stays
// empty.
func (m *Manager) NewSet(ctx context.Context, incarnation string, lease Lease, log *slog.Logger) *Set {
	ctx, cancel := context.WithCancel(ctx)
	return &Set{manager: m, ctx: ctx, cancel: cancel, incarnation: incarnation, lease: lease, log: log, holders: map[config.Address]*holder{}}
}

// Update adds and removes addresses in the background. Unchanged addresses stay up.
func (s *Set) Update(addresses []config.Address) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for a, h := range s.holders {
		if !slices.Contains(addresses, a) {
			h.cancel()
			delete(s.holders, a)
		}
	}
	for _, a := range addresses {
		ip, err := netip.ParseAddr(a.IP)
		if err != nil || s.holders[a] != nil || s.manager == nil {
			continue
		}
		ctx, cancel := context.WithCancel(s.ctx)
		s.holders[a] = &holder{
			set: s, ip: ip, name: a.Interface, log: s.log.With("address", a.IP), cancel: cancel, done: make(chan struct{}),
			status: apitypes.AddressStatus{Address: ip.String(), Interface: a.Interface, State: stateWaiting},
		}
		s.manager.start(ctx, s.holders[a])
	}
}

// list returns the holders, sorted by address.
func (s *Set) list() []*holder {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.holders), func(a, b *holder) int { return a.ip.Compare(b.ip) })
}

// Status returns the state of each address.
func (s *Set) Status() (all []apitypes.AddressStatus) {
	for _, h := range s.list() {
		h.mu.Lock()
		all = append(all, h.status)
		h.mu.Unlock()
	}
	return all
}

// Failure describes an address that has been failing for at least the given time, or returns "".
func (s *Set) Failure(atLeast time.Duration) string {
	for _, h := range s.list() {
		h.mu.Lock()
		status, since := h.status, h.failingSince
		h.mu.Unlock()
		if !since.IsZero() && time.Since(since) >= atLeast {
			return "address " + status.Address + ": " + status.Reason
		}
	}
	return ""
}

// Close removes the addresses. It may be called repeatedly.
func (s *Set) Close() {
	s.cancel()
	timeout := time.After(closeTimeout)
	for _, h := range s.list() {
		select {
		case <-h.done:
		case <-timeout:
			return
		}
	}
}

// AwaitRelease waits until the claims of a closed set are released. If the node shut down before that,
// the next owner would have to wait for the addresses to expire.
func (s *Set) AwaitRelease(ctx context.Context) {
	holders := s.list()
	if len(holders) == 0 {
		return
	}
	changes, stop := s.manager.cfg.Replica.Changes()
	defer stop()
	timeout := time.After(closeTimeout)
	for slices.ContainsFunc(holders, s.isClaimed) {
		select {
		case <-changes:
		case <-timeout:
			return
		case <-ctx.Done():
			return
		}
	}
}

func (s *Set) isClaimed(h *holder) (claimed bool) {
	s.manager.cfg.Replica.View(func(state *pb.State) {
		claimed = state.GetAddresses()[h.ip.String()].GetIncarnation() == s.incarnation
	})
	return claimed
}
