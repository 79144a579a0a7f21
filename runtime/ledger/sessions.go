package ledger

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A session is the ledger's entry for one incarnation of a node.

// maxExpiries is the number of expiries stored per node. Placement uses them to detect a
// flapping node.
const maxExpiries = 16

func (m *Machine) register(r *pb.Register) error {
	in := r.GetSession()
	if in.GetIncarnation() == "" || in.GetNode() == "" {
		return fmt.Errorf("%w: registration without node or incarnation", ErrUnknown)
	}
	if in.GetMachine() < m.s.Version {
		return fmt.Errorf("register %s: the node supports ledger version %d, but the cluster is at version %d: %w",
			in.Node, in.GetMachine(), m.s.Version, ErrTooOld)
	}
	if known := m.s.Sessions[in.Incarnation]; known != nil {
		known.Adapters = in.Adapters // unchanged if this is a retry after an indeterminate result
		m.setAdapterStore(known, in.AdapterStore)
		return nil
	}
	if last := m.s.Nodes[in.Node].GetRegistered(); r.GetSeen() < last {
		return fmt.Errorf("register %s as %s: the node registered again at index %d: %w", in.Node, in.Incarnation, last, ErrStale)
	}
	m.s.Sessions[in.Incarnation] = &pb.Session{
		Incarnation: in.Incarnation, Node: in.Node, Role: in.Role, Version: in.Version,
		Adapters: in.Adapters, Certifier: in.Certifier, Lock: in.Lock, Machine: in.Machine, Recipient: in.Recipient,
		Profile: in.Profile, FileProfile: in.FileProfile, FileSettings: in.FileSettings, AddressRefusal: in.AddressRefusal,
		AdapterStore: in.AdapterStore, Registered: m.index, RegisteredAtMs: m.at, MachineSinceMs: m.earlierSupport(in),
	}
	m.event(&pb.Event{Kind: "node-registered", Node: in.Node, Text: fmt.Sprintf("%s registered as incarnation %s", in.Node, in.Incarnation)})
	n := m.node(in.Node)
	n.Registered = m.index
	if n.Order == pb.SetNode_REMOVE {
		n.Order = pb.SetNode_RESUME // the removed node has come back
	}
	m.supersede(in)
	m.forgetOldSessions(in.Node)
	m.retry(in.Node, in.Node+" restarted")
	return nil
}

// retry re-enables groups that have exhausted their failovers, because the cause may have been
// fixed. If node is set, it only affects groups that failed on that node, and only for one
// attempt: their failures still count. Otherwise it affects the application that was just deployed.
func (m *Machine) retry(node, why string) {
	if m.s.Version < VersionOfAttention {
		return
	}
	for _, name := range sortedKeys(m.s.Groups) {
		g := m.s.Groups[name]
		deployed := node == "" && appname.Of(name) == ApplicationOf(m.current())
		if deployed && m.s.Version >= VersionOfAdapterStores {
			g.Failures = nil // a group at its limit keeps running, so FailedUntilMs does not show it
		}
		if g.FailedUntilMs == 0 {
			continue
		}
		if node != "" && !slices.ContainsFunc(g.Failures, func(f *pb.Failure) bool { return f.GetNode() == node }) {
			continue
		}
		if node == "" && !deployed {
			continue
		}
		g.FailedUntilMs = 0
		if node == "" {
			g.Failures = nil
		}
		m.event(&pb.Event{Kind: "group-reset", Group: name, Epoch: g.Epoch, Text: "retrying because " + why})
	}
}

// supersede expires the node's earlier incarnations that held the same data directory lock. Every
// process of an incarnation inherits the lock, so a new holder proves that they have all exited.
func (m *Machine) supersede(in *pb.Session) {
	if in.Lock == "" {
		return
	}
	for _, id := range sortedKeys(m.s.Sessions) {
		old := m.s.Sessions[id]
		if id == in.Incarnation || old.Expired {
			continue
		}
		if old.Node == in.Node && old.Lock == in.Lock {
			m.endSession(old, causeDeath, old.Node+" restarted, and all its earlier processes have exited", nil)
		}
	}
}

// forgetOldSessions removes the node's expired incarnations that own no group. Fencing still
// works, because commands from unknown incarnations are rejected just like those from expired
// ones.
func (m *Machine) forgetOldSessions(node string) {
	for id, s := range m.s.Sessions {
		if s.Node != node {
			continue
		}
		if s.Expired && !m.owns(id) {
			delete(m.s.Sessions, id)
		}
	}
}

func (m *Machine) owns(incarnation string) bool {
	for _, g := range m.s.Groups {
		if g.Incarnation == incarnation {
			return true
		}
	}
	return false
}

// live returns the incarnation's session if it may hold a lease, else nil.
func (m *Machine) live(incarnation string) *pb.Session {
	s := m.s.Sessions[incarnation]
	if s == nil || s.Expired {
		return nil
	}
	return s
}

// grant renews the leases of the listed incarnations that have not expired. Expired
// incarnations learn of their expiry from their own replica.
func (m *Machine) grant(g *pb.Grant) error {
	for _, id := range g.GetIncarnations() {
		if s := m.live(id); s != nil {
			m.trackLongestLease(s, g)
			s.Granted = m.index
			s.GrantedAtMs = m.at
			s.LeaseMs = g.GetLeaseMs()
		}
	}
	if g.GetCount() {
		m.digest = m.computeDigest()
	}
	return nil
}

// expire ends an incarnation, either because its lease has expired since the grant that the
// leader saw, or because its guardian has proved that it is dead.
func (m *Machine) expire(e *pb.Expire) error {
	s := m.live(e.GetIncarnation())
	if s == nil {
		return fmt.Errorf("expire %s: %w", e.GetIncarnation(), ErrStale)
	}
	cause := causeLease
	switch {
	case len(e.GetProof()) > 0:
		if !Certifies(s, e.GetProof()) {
			return fmt.Errorf("expire %s: the proof of death does not match its guardian: %w", s.Node, ErrIllegal)
		}
		cause = causeDeath
	case s.Granted != e.GetGranted():
		return fmt.Errorf("expire %s: lease was renewed at index %d: %w", s.Node, s.Granted, ErrStale)
	case m.mayHoldLease(s, e):
		return fmt.Errorf("expire %s: lease may still be valid after %d ms: %w", s.Node, e.GetWaitedMs(), ErrStale)
	}
	m.endSession(s, cause, e.GetReason(), e.GetPlacements())
	return nil
}

// Certifier returns the hash of a guardian's proof of death, as stored in the session.
func Certifier(proof []byte) []byte {
	sum := sha256.Sum256(proof)
	return sum[:]
}

// Certifies reports whether the proof comes from the session's guardian.
func Certifies(s *pb.Session, proof []byte) bool {
	return len(s.GetCertifier()) > 0 && bytes.Equal(s.GetCertifier(), Certifier(proof))
}

// endSession expires the session and assigns its groups to their next owners. Groups without a
// live next owner become unowned.
func (m *Machine) endSession(s *pb.Session, cause, reason string, next []*pb.Placement) {
	s.Expired = true
	s.ExpiredReason = reason
	m.event(&pb.Event{Kind: "node-expired", Node: s.Node, Cause: cause, Text: reason})
	n := m.node(s.Node)
	n.ExpiredAtMs = appendBounded(n.ExpiredAtMs, m.at, maxExpiries)
	if cause == causeDeath {
		m.releaseAddressesOf(s.Incarnation)
	}
	to := map[string]*pb.Placement{}
	for _, p := range next {
		to[p.GetGroup()] = p
	}
	for _, name := range sortedKeys(m.s.Groups) {
		g := m.s.Groups[name]
		if g.Incarnation != s.Incarnation {
			continue
		}
		p := to[name]
		if p == nil {
			p = &pb.Placement{Group: name, Reason: reason}
		}
		// The node may have acted until the end of its last lease.
		m.changeOwner(g, p, cause, s.GrantedAtMs)
		m.forgetRetired(name)
	}
	m.dropEndedLocks()
}

// node returns the node's entry in the state, creating it if necessary.
func (m *Machine) node(name string) *pb.Node {
	n := m.s.Nodes[name]
	if n == nil {
		n = &pb.Node{}
		m.s.Nodes[name] = n
	}
	return n
}

func (m *Machine) leave(l *pb.Leave) error {
	s := m.live(l.GetIncarnation())
	if s == nil {
		return nil
	}
	if m.owns(s.Incarnation) {
		return fmt.Errorf("leave %s: it still owns groups: %w", s.Node, ErrStale)
	}
	s.Expired = true
	s.Left = true
	s.ExpiredReason = "left"
	m.event(&pb.Event{Kind: "node-left", Node: s.Node, Text: s.Node + " shut down cleanly"})
	m.dropEndedLocks()
	return nil
}
