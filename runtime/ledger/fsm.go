package ledger

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// fsm applies raft's entries to the machine and gives other goroutines safe access to its
// state. Raft calls its methods from one goroutine.
type fsm struct {
	applied func(index uint64, c *pb.Command, err error)
	// announce notifies the followers that an entry is committed. It may be nil.
	announce func(index, term uint64)
	// onEntry and beforeSnapshot are those of Config.
	onEntry        func(Entry)
	beforeSnapshot func()
	// remember durably stores that the entries up to index are committed. It may be nil.
	remember func(index uint64)
	// ahead is true while raft delivers entries that the state already has from a replay.
	ahead bool

	mu      sync.RWMutex
	machine *Machine
	// batches is incremented before and after each batch of entries, so it is odd while a batch
	// is being applied.
	batches atomic.Uint64
	// These are written under mu, and read without it, so that deliveries do not wait for an entry.
	version    atomic.Uint32
	generation atomic.Uint64

	subsMu sync.Mutex
	subs   map[chan struct{}]bool
}

var _ raft.BatchingFSM = (*fsm)(nil)

func newFSM(applied func(uint64, *pb.Command, error)) *fsm {
	if applied == nil {
		applied = func(uint64, *pb.Command, error) {}
	}
	return &fsm{applied: applied, machine: NewMachine(), subs: map[chan struct{}]bool{}}
}

// Apply implements raft.FSM. The response is the machine's error, or nil.
func (f *fsm) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	f.batches.Add(1)
	defer f.batches.Add(1)
	responses := make([]any, len(logs))
	committed := logs[len(logs)-1].Index
	f.ahead = committed < f.machine.State().GetIndex()
	for i, l := range logs {
		if l.Type != raft.LogCommand || l.Index <= f.machine.State().GetIndex() {
			continue
		}
		if err := f.applyOne(l, committed); err != nil {
			responses[i] = err
		}
	}
	f.notify()
	return responses
}

func (f *fsm) applyOne(l *raft.Log, committed uint64) error {
	c, err := Decode(l.Data)
	if err != nil {
		// Every node rejects the entry in the same way, so the replicas stay identical.
		return fmt.Errorf("entry %d: %w", l.Index, err)
	}
	if f.remember != nil && !isRoutine(c) {
		f.remember(committed)
	}
	f.mu.Lock()
	entry, err := f.machine.applyEntry(l.Index, c)
	if f.onEntry != nil && entry.Cluster != "" {
		f.onEntry(entry)
	}
	f.publishLocked()
	f.mu.Unlock()
	awaited := err == nil && followersAwait(c)
	if awaited && f.announce != nil {
		f.announce(l.Index, l.Term)
	}
	f.applied(l.Index, c, err)
	return err
}

// followersAwait reports whether a follower may be waiting for the command. Only the proposer
// waits for the high-frequency commands.
func followersAwait(c *pb.Command) bool {
	switch c.GetKind().(type) {
	case *pb.Command_Fates, *pb.Command_Grant, *pb.Command_Piece, *pb.Command_Arrived, *pb.Command_Attend:
		return false
	}
	return true
}

func (f *fsm) publishLocked() {
	f.version.Store(f.machine.State().GetVersion())
	f.generation.Add(1)
}

// Version returns the ledger version of the replica's state. It does not block.
func (l *Ledger) Version() uint32 { return l.fsm.version.Load() }

// Generation returns a number that changes with the replica's state. A result computed in a later
// View is valid for as long as the number stays the same. It does not block.
func (l *Ledger) Generation() uint64 { return l.fsm.generation.Load() }

func (f *fsm) view(read func(*pb.State)) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	read(f.machine.State())
}

func (f *fsm) notify() {
	f.subsMu.Lock()
	defer f.subsMu.Unlock()
	for sub := range f.subs {
		select {
		case sub <- struct{}{}:
		default: // a signal is already pending
		}
	}
}

func (f *fsm) changes() (<-chan struct{}, func()) {
	ch := make(chan struct{}, 1)
	f.subsMu.Lock()
	defer f.subsMu.Unlock()
	f.subs[ch] = true
	return ch, func() {
		f.subsMu.Lock()
		defer f.subsMu.Unlock()
		delete(f.subs, ch)
	}
}

// Snapshot implements raft.FSM. Raft encodes the state concurrently with applying new entries,
// which may be lease renewals and must not wait.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ahead { // raft would label the snapshot with too low an index
		return nil, raft.ErrNothingNewToSnapshot
	}
	return &snapshot{fsm: f, machine: f.machine, frozen: f.machine.freeze()}, nil
}

// Restore implements raft.FSM.
func (f *fsm) Restore(r io.ReadCloser) error {
	defer r.Close()
	m, err := readSnapshot(r)
	if err != nil {
		return err
	}
	f.ahead = m.State().GetIndex() < f.machine.State().GetIndex()
	if f.ahead { // the state never goes back
		return nil
	}
	f.mu.Lock()
	f.machine = m
	f.publishLocked()
	f.mu.Unlock()
	f.notify()
	return nil
}
