package commit

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// UnusedLockInterval is how often an exchange releases the locks that no delivery uses.
const UnusedLockInterval = time.Second

// lastToken is the latest lock token. It is global because an incarnation can have several
// exchanges in succession, and its tokens must keep increasing.
var lastToken atomic.Uint64

// Locks tracks which of this incarnation's locks are in use. The others were left by a canceled
// delivery, an earlier exchange or a late proposal, and would block their items forever.
type Locks struct {
	Committer *Committer
	// View calls its argument with the replica's state. It is nil if no location is shared.
	View func(func(*pb.State))

	used sync.Map // tokens
}

// NewToken returns a token that is in use until Retire is called.
func (l *Locks) NewToken() uint64 {
	token := lastToken.Add(1)
	l.used.Store(token, nil)
	return token
}

// Retire ends the use of a token.
func (l *Locks) Retire(token uint64) {
	if token != 0 {
		l.used.Delete(token)
	}
}

// Unlock releases the lock with a token, unless that is 0. If ctx is done, Run releases it later.
func (l *Locks) Unlock(ctx context.Context, record, key string, token uint64) {
	if token != 0 {
		_ = l.Committer.Commit(ctx, LockChange(record, key, pb.Locking_UNLOCK, token))
		l.Retire(token)
	}
}

// Run calls ReleaseUnused regularly until ctx is done.
func (l *Locks) Run(ctx context.Context) {
	pause.Every(ctx, UnusedLockInterval, func() { l.ReleaseUnused(ctx) })
}

// ReleaseUnused releases this incarnation's locks whose tokens are not in use.
func (l *Locks) ReleaseUnused(ctx context.Context) {
	if l.View == nil {
		return
	}
	var changes []*pb.FateChange
	l.View(func(s *pb.State) {
		for record, locks := range s.GetLocks() {
			for key, lock := range locks.GetByKey() {
				if _, used := l.used.Load(lock.GetToken()); !used && lock.GetIncarnation() == l.Committer.tenure.Incarnation {
					changes = append(changes, LockChange(record, key, pb.Locking_UNLOCK, lock.GetToken()))
				}
			}
		}
	})
	l.Commit(ctx, changes)
}

// Commit commits changes to locks. The ledger rejects none, so it fails only if the exchange stops.
func (l *Locks) Commit(ctx context.Context, changes []*pb.FateChange) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.Committer.ctx, cancel)()
	for batch := range slices.Chunk(changes, MaxBatch) {
		_ = l.Committer.Commit(ctx, batch...)
	}
}

// LockChange returns a change to an item's lock.
func LockChange(record, key string, what pb.Locking, token uint64) *pb.FateChange {
	return &pb.FateChange{Location: record, Key: key, Token: token, Change: &pb.FateChange_Locking{Locking: what}}
}
