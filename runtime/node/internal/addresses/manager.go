package addresses

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/floatingip"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

const (
	// renewInterval is the maximum time between renewals, and the delay after an error.
	renewInterval = 250 * time.Millisecond
	// lastRenewal is the time left on the lease when the address is renewed for the last time. Lifetimes
	// are whole seconds, so only a well-timed renewal keeps the address up as long as the listeners.
	lastRenewal = time.Second + 100*time.Millisecond
	// proposeTimeout is the timeout for one ledger command, and proposeRetry the delay after a failure.
	proposeTimeout = time.Second
	proposeRetry   = 20 * time.Millisecond
)

// Config configures a Manager.
type Config struct {
	Replica ownership.Replica
	Propose func(ctx context.Context, c *pb.Command) error
	// Incarnation returns this node's current incarnation.
	Incarnation func() string
	Journal     *floatingip.Journal
	Log         *slog.Logger
}

// device is an address on an interface; see [floatingip.Address].
type device interface {
	Renew(lifetime time.Duration) error
	Remove() error
	CheckLink() error
	Announce() error
}

// Manager holds a node's floating addresses. Safe for concurrent use.
type Manager struct {
	cfg Config
	// locate and open access the machine's interfaces. Tests replace them.
	locate func(ip netip.Addr, name string) (floatingip.Address, error)
	open   func(floatingip.Address) device
	// ended signals that a holder has ended.
	ended chan struct{}

	mu sync.Mutex
	// holders has the newest holder of each address, until that holder has ended.
	holders map[netip.Addr]*holder
}

// New returns a manager. Call Run to start it.
func New(cfg Config) *Manager {
	return &Manager{
		cfg: cfg, locate: floatingip.Locate, open: func(a floatingip.Address) device { return a },
		ended: make(chan struct{}, 1), holders: map[netip.Addr]*holder{},
	}
}

// start runs a holder after the previous holder of its address has ended.
func (m *Manager) start(ctx context.Context, h *holder) {
	m.mu.Lock()
	previous := m.holders[h.ip]
	m.holders[h.ip] = h
	m.mu.Unlock()
	go func() { // ends with ctx, once the address is gone
		if previous != nil {
			<-previous.done
		}
		h.run(ctx)
		m.mu.Lock()
		if m.holders[h.ip] == h {
			delete(m.holders, h.ip)
		}
		m.mu.Unlock()
		close(h.done)
		select {
		case m.ended <- struct{}{}:
		default:
		}
	}()
}

// Check returns why this node could not add the address if it took over, or nil.
func (m *Manager) Check(a config.Address) error {
	ip, err := netip.ParseAddr(a.IP)
	if err != nil || m.inUse(ip) { // its holder reports any error
		return err
	}
	located, err := m.locate(ip, a.Interface)
	if err == nil {
		return m.open(located).CheckLink()
	}
	if _, present := errors.AsType[*floatingip.PresentError](err); present && m.inUse(ip) {
		return nil // this node has just taken over
	}
	return err
}

// inUse reports whether this node has the address or is about to add it.
func (m *Manager) inUse(ip netip.Addr) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.holders[ip] != nil
}

func (m *Manager) propose(ctx context.Context, a *pb.SetAddresses) error {
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	return m.cfg.Propose(ctx, &pb.Command{Kind: &pb.Command_SetAddresses{SetAddresses: a}})
}

// Run releases the claims whose addresses are gone, until ctx is done.
func (m *Manager) Run(ctx context.Context) {
	changes, stop := m.cfg.Replica.Changes()
	defer stop()
	expiries := map[string]*expiry{}
	for {
		var wake <-chan time.Time
		release, next := m.releasable(expiries)
		if len(release) > 0 {
			if err := m.propose(ctx, &pb.SetAddresses{Release: release}); err != nil {
				m.cfg.Log.Debug("cannot release floating addresses yet; retrying", "error", err)
			}
			next = renewInterval
		}
		if next > 0 {
			wake = time.After(next)
		}
		select {
		case <-ctx.Done():
			return
		case <-changes:
		case <-m.ended:
		case <-wake:
		}
	}
}

// expiry tracks the time by which another incarnation's address is certain to be gone.
type expiry struct {
	claim uint64
	// granted is the incarnation's latest grant, and seen is when this node first saw it.
	granted uint64
	seen    time.Time
	// at is zero until the incarnation has ended.
	at time.Time
}

// observe updates the expiry from the claim's session, which is nil if the ledger no longer has it.
func (e *expiry) observe(session *pb.Session) {
	now := time.Now()
	if e.seen.IsZero() || e.granted != session.GetGranted() {
		e.granted, e.seen = session.GetGranted(), now
	}
	switch {
	case !e.at.IsZero():
	case session == nil || session.GetLeft(): // its lease may still be valid
		e.at = now.Add(floatingip.MaxLifetime + floatingip.ExpiryDelay)
	case session.GetExpired():
		// A new leader expires a lease later than necessary, because it counts from its election.
		leaseEnd := e.seen.Add(ledger.ExpiryWait(ledger.LongestLease(session)))
		if session.GetLeaseMs() == 0 || now.Before(leaseEnd) {
			leaseEnd = now
		}
		e.at = leaseEnd.Add(floatingip.ExpiryDelay)
	}
}

// releasable returns the claims that can be released now, and the time until the next one can, or 0.
func (m *Manager) releasable(expiries map[string]*expiry) (release map[string]uint64, next time.Duration) {
	self, own := m.cfg.Incarnation(), map[string]uint64{}
	release = map[string]uint64{}
	m.cfg.Replica.View(func(s *pb.State) {
		maps.DeleteFunc(expiries, func(address string, e *expiry) bool { return s.GetAddresses()[address].GetIndex() != e.claim })
		for address, c := range s.GetAddresses() {
			if c.GetIncarnation() == self {
				own[address] = c.GetIndex()
				continue
			}
			if expiries[address] == nil {
				expiries[address] = &expiry{claim: c.GetIndex()}
			}
			expiries[address].observe(s.GetSessions()[c.GetIncarnation()])
		}
	})
	// Check this after reading the claims. A holder that starts later makes a newer claim.
	for address, index := range own {
		if ip, err := netip.ParseAddr(address); err == nil && !m.inUse(ip) {
			release[address] = index
		}
	}
	for address, e := range expiries {
		switch left := time.Until(e.at); {
		case e.at.IsZero():
		case left <= 0:
			release[address] = e.claim
		case next == 0 || left < next:
			next = left
		}
	}
	return release, next
}
