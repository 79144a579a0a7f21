package ledger

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/hashicorp/raft"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// After a restart, raft applies the entries after its snapshot only once a leader confirms them. A node
// without a quorum would forget them, and accept a revoked token again. So a replica stores the commit
// index before it applies a change of configuration, and replays its log up to that index when it starts.
//
// Raft's own RestoreCommittedLogs stores the index only with the next entry, which may never come.

// committedKey is the key of that index in raft's stable store.
var committedKey = []byte("Committed")

// isRoutine reports whether a command is part of delivery or failover, which must not wait for another
// write. It grants and revokes no access.
func isRoutine(c *pb.Command) bool {
	switch c.GetKind().(type) {
	case nil, *pb.Command_Fates, *pb.Command_Arrived, *pb.Command_Attend, *pb.Command_Note, *pb.Command_PauseFates,
		*pb.Command_Register, *pb.Command_Grant, *pb.Command_Expire, *pb.Command_Leave,
		*pb.Command_Assign, *pb.Command_Move, *pb.Command_Release, *pb.Command_Yield,
		*pb.Command_SetAddresses, *pb.Command_SetDependencies:
		return true
	}
	return false
}

// replayCommitted rebuilds the state before raft starts. It reports whether that includes the newest snapshot.
func (l *Ledger) replayCommitted() (hasNewest bool, err error) {
	committed, err := l.cfg.Votes.GetUint64(committedKey)
	if err != nil && err.Error() != errKeyNotFound.Error() {
		return false, fmt.Errorf("read the commit index: %w", err)
	}
	hasNewest, err = l.fsm.replay(l.cfg.Snapshots, l.cfg.Logs, committed)
	if errors.Is(err, raft.ErrLogNotFound) {
		return false, damaged(filepath.Join(l.cfg.DataDir, "raft", logFile), err)
	}
	l.fsm.remember = func(index uint64) {
		if index <= committed {
			return
		}
		if err := l.cfg.Votes.SetUint64(committedKey, index); err != nil {
			l.log.Warn("cannot store the commit index; after a restart without a quorum, this node may use outdated tokens; check the disk", "error", err)
			return
		}
		committed = index
	}
	return hasNewest, err
}

// replay restores the newest readable snapshot, and applies the entries after it, up to last.
func (f *fsm) replay(snapshots raft.SnapshotStore, logs raft.LogStore, last uint64) (hasNewest bool, err error) {
	list, err := snapshots.List()
	if err != nil {
		return false, fmt.Errorf("list snapshots: %w", err)
	}
	var restored uint64
	for i, meta := range list {
		if _, r, err := snapshots.Open(meta.ID); err == nil && f.Restore(r) == nil {
			restored, hasNewest = meta.Index, i == 0
			break
		}
	}
	if len(list) > 0 && restored == 0 {
		return false, nil // raft reports the causes
	}
	// Entries up to the snapshot's index may be left over from a deposed leader.
	for i := restored + 1; i <= last; i++ {
		var l raft.Log
		if err := logs.GetLog(i, &l); err != nil {
			return false, fmt.Errorf("read ledger log entry %d: %w", i, err)
		}
		f.Apply(&l)
	}
	return hasNewest, nil
}
