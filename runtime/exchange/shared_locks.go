package exchange

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// unusedLockInterval is how often an exchange releases the locks that no delivery uses.
const unusedLockInterval = time.Second

// lastToken is the latest lock token. It is global because an incarnation can have several
// exchanges in succession, and its tokens must keep increasing.
var lastToken atomic.Uint64

// itemLocks tracks which of this incarnation's locks are in use. The others were left by a canceled
// delivery, an earlier exchange or a late proposal, and would block their items forever.
type itemLocks struct {
	e    *Exchange
	used sync.Map // tokens
}

// newToken returns a token that is in use until retire is called.
func (l *itemLocks) newToken() uint64 {
	token := lastToken.Add(1)
	l.used.Store(token, nil)
	return token
}

func (l *itemLocks) retire(token uint64) {
	if token != 0 {
		l.used.Delete(token)
	}
}

func (l *itemLocks) run(ctx context.Context) {
	pause.Every(ctx, unusedLockInterval, func() { l.releaseUnused(ctx) })
}

func (l *itemLocks) releaseUnused(ctx context.Context) {
	if l.e.cfg.View == nil {
		return
	}
	var changes []*pb.FateChange
	l.e.cfg.View(func(s *pb.State) {
		for record, locks := range s.GetLocks() {
			for key, lock := range locks.GetByKey() {
				if _, used := l.used.Load(lock.GetToken()); !used && lock.GetIncarnation() == l.e.cfg.Tenure.Incarnation {
					changes = append(changes, lockChange(record, key, pb.Locking_UNLOCK, lock.GetToken()))
				}
			}
		}
	})
	l.commit(ctx, changes)
}

// commit commits changes to locks. The ledger rejects none, so it fails only if the exchange stops.
func (l *itemLocks) commit(ctx context.Context, changes []*pb.FateChange) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.e.ctx, cancel)()
	for batch := range slices.Chunk(changes, maxBatch) {
		_ = l.e.committer.commit(ctx, batch...)
	}
}

func lockChange(record, key string, what pb.Locking, token uint64) *pb.FateChange {
	return &pb.FateChange{Location: record, Key: key, Token: token, Change: &pb.FateChange_Locking{Locking: what}}
}
