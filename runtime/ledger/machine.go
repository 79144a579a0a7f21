package ledger

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Errors with which the state machine rejects a command. A rejected command has no effect.
var (
	// ErrFenced means that the command carries an outdated epoch or incarnation. Its proposer
	// must stop acting.
	ErrFenced = errors.New("fenced: the epoch or incarnation is outdated")
	// ErrStale means that the state has changed since the proposer read it.
	ErrStale = errors.New("stale: the ledger changed in the meantime")
	// ErrUnknown means that the command refers to something that is not in the ledger.
	ErrUnknown = errors.New("not in the ledger")
	// ErrIllegal means that the change is not valid in the current state.
	ErrIllegal = errors.New("illegal change")
	// ErrTooOld means that the node's version cannot apply all of this cluster's commands.
	ErrTooOld = errors.New("this version of Fairlead is older than the cluster's ledger: install a newer one on this node")
)

// Machine is the ledger's state machine. It is deterministic: its state depends only on the
// applied commands, never on a clock, socket or goroutine. It is not safe for concurrent use.
type Machine struct {
	s *pb.State
	// index, at and by belong to the command that is being applied.
	index uint64
	at    int64
	by    string
	// latestAt is the latest time of any applied command, and fateChanges counts the calls of
	// setFate. Neither is part of the replicated state.
	latestAt    int64
	fateChanges uint64
	// fatesDigest is the fates' part of the digest. digest is the latest complete digest.
	fatesDigest uint64
	digest      Digest
	// setFate has a hasher for each side of a change, so that both stay cached during a run.
	oldHasher, newHasher fateHasher
	// undecided indexes the undelivered items by age.
	undecided Undecided
	interner  interner
	// frozen is the point-in-time view that a snapshot is copying, or nil.
	frozen *frozen
	// entry describes the latest command for the journal.
	entry Entry
}

// NewMachine returns a machine with an empty state.
func NewMachine() *Machine {
	return &Machine{s: emptyState(), undecided: newUndecided(), interner: interner{}}
}

func emptyState() *pb.State {
	return &pb.State{
		Sessions:  map[string]*pb.Session{},
		Groups:    map[string]*pb.Group{},
		Locations: map[string]*pb.Location{},
		Nodes:     map[string]*pb.Node{},
		Hosts:     map[string]*pb.Host{},
		Holders:   map[string]string{},

		StoppedLocations: map[string]int64{},
		StoppedPorts:     map[string]int64{},
	}
}

// State returns the machine's live state. Callers must not modify it.
func (m *Machine) State() *pb.State { return m.s }

// Apply executes the command that was committed at index. On error, the state is unchanged.
func (m *Machine) Apply(index uint64, c *pb.Command) error {
	m.s.Index = index
	m.index = index
	m.at = c.GetAtMs()
	m.by = c.GetBy()
	m.latestAt = max(m.latestAt, m.at)
	m.beginEntry(c)
	switch k := c.GetKind().(type) {
	case nil:
		if len(c.GetJournal()) > 0 {
			return nil
		}
	case *pb.Command_Register:
		return m.register(k.Register)
	case *pb.Command_Grant:
		return m.grant(k.Grant)
	case *pb.Command_Expire:
		return m.expire(k.Expire)
	case *pb.Command_Leave:
		return m.leave(k.Leave)
	case *pb.Command_Assign:
		return m.assign(k.Assign)
	case *pb.Command_Move:
		return m.move(k.Move)
	case *pb.Command_Release:
		return m.release(k.Release)
	case *pb.Command_Deploy:
		return m.deploy(k.Deploy)
	case *pb.Command_Yield:
		return m.yield(k.Yield)
	case *pb.Command_Fates:
		return m.fates(k.Fates)
	case *pb.Command_SetNode:
		return m.setNode(k.SetNode)
	case *pb.Command_SetHost:
		return m.setHost(k.SetHost)
	case *pb.Command_SetGroup:
		return m.setGroup(k.SetGroup)
	case *pb.Command_OrderItems:
		return m.resumeOrDiscard(k.OrderItems)
	case *pb.Command_ReplaceItem:
		return m.replaceItem(k.ReplaceItem)
	case *pb.Command_SetEndpoint:
		return m.setEndpoint(k.SetEndpoint)
	case *pb.Command_ConfirmSource:
		return m.confirmSource(k.ConfirmSource)
	case *pb.Command_Piece:
		return m.piece(k.Piece)
	case *pb.Command_Arrived:
		return m.arrived(k.Arrived)
	case *pb.Command_Attend:
		return m.updateAlerts(k.Attend)
	case *pb.Command_SetSecret:
		return m.setSecret(k.SetSecret)
	case *pb.Command_SetKey:
		return m.setKey(k.SetKey)
	case *pb.Command_ShareKey:
		return m.shareKey(k.ShareKey)
	case *pb.Command_PushAdapter:
		return m.pushAdapter(k.PushAdapter)
	case *pb.Command_EditCounter:
		return m.editCounter(k.EditCounter)
	case *pb.Command_SetMute:
		return m.setMute(k.SetMute)
	case *pb.Command_EditGrants:
		return m.editGrants(k.EditGrants)
	case *pb.Command_SetToken:
		return m.setToken(k.SetToken)
	case *pb.Command_ReleaseLocation:
		return m.releaseLocation(k.ReleaseLocation)
	case *pb.Command_RecordDrill:
		return m.recordDrill(k.RecordDrill)
	case *pb.Command_SetAddresses:
		return m.setAddresses(k.SetAddresses)
	case *pb.Command_SetDependencies:
		return m.setDependencies(k.SetDependencies)
	case *pb.Command_PauseFates:
		return nil // see fatePause
	case *pb.Command_DecideQueueImport:
		return m.decideQueueImport(k.DecideQueueImport)
	case *pb.Command_FinishQueueImport:
		return m.finishQueueImport(k.FinishQueueImport)
	case *pb.Command_Note:
		return m.note(k.Note)
	case *pb.Command_SetCluster:
		return m.setCluster(k.SetCluster)
	case *pb.Command_SetSettings:
		return m.setSettings(k.SetSettings)
	case *pb.Command_Found:
		return m.found(k.Found)
	case *pb.Command_Upgrade:
		return m.upgrade(k.Upgrade)
	}
	// A leader proposes a new kind of command only after an Upgrade that every node supports.
	return fmt.Errorf("%w: command of kind %T; this node is older than the one that proposed it", ErrUnknown, c.GetKind())
}

// found sets the cluster ID, unless it is already set.
func (m *Machine) found(f *pb.Found) error {
	switch {
	case f.GetClusterId() == "":
		return fmt.Errorf("%w: a cluster needs an ID", ErrIllegal)
	case m.s.ClusterId != "":
		return fmt.Errorf("create cluster %s: the cluster ID is already %s: %w", f.GetClusterId(), m.s.ClusterId, ErrStale)
	}
	m.s.ClusterId, m.s.HistoryDays = f.GetClusterId(), f.GetHistoryDays()
	m.event(&pb.Event{Kind: "cluster-founded", Text: "the cluster is " + m.s.ClusterId})
	return nil
}

// upgrade raises the state machine version that every node must support.
func (m *Machine) upgrade(u *pb.Upgrade) error {
	if u.GetVersion() <= m.s.Version {
		return fmt.Errorf("upgrade to version %d: the ledger is already at version %d: %w", u.GetVersion(), m.s.Version, ErrStale)
	}
	for _, s := range m.s.Sessions {
		if !s.Expired && s.Machine < u.GetVersion() {
			return fmt.Errorf("upgrade to version %d: %s only supports version %d: %w", u.GetVersion(), s.Node, s.Machine, ErrStale)
		}
	}
	introducesRecords := m.s.Version < VersionOfRecords && u.GetVersion() >= VersionOfRecords
	if introducesRecords && len(m.s.Deployments) > 0 {
		if err := m.migrateToRecords(u.GetDeployments()); err != nil {
			return fmt.Errorf("upgrade to version %d: %w", u.GetVersion(), err)
		}
		for _, r := range m.s.Records { // the old version did not record when items were picked up
			r.TakenMs = m.at
		}
	}
	if m.s.Version < VersionOfSettings {
		m.forgetLeaseLengths()
	}
	if m.s.Version < versionOfNameSpans && u.GetVersion() >= versionOfNameSpans {
		m.migrateToSpans()
	}
	if u.GetVersion() >= versionOfInheritedDefaults {
		m.recordInheritedDefaults()
	}
	m.s.Version = u.GetVersion()
	// The migration may have replaced every fate, and their hash depends on the version.
	m.fatesDigest = digestFates(m.s)
	m.undecided = UndecidedOf(m.s)
	m.event(&pb.Event{Kind: "upgraded", Text: fmt.Sprintf("the ledger is at version %d", m.s.Version)})
	return nil
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
