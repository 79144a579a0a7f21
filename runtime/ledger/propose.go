package ledger

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var (
	// ErrNotLeader: this node does not lead, or cannot take the command now. Nothing was
	// proposed.
	ErrNotLeader = errors.New("this node does not lead the ledger")
	// ErrIndeterminate: the command may or may not be committed, now or later.
	ErrIndeterminate = errors.New("unclear whether it is committed")

	errClosed      = errors.New("the ledger is closed")
	errRaftTimeout = errors.New("raft does not answer")
)

// Apply proposes a command on the leader, waits until it is committed and applied here, and
// returns its index. Commands of concurrent calls share a write to disk. An error is
// ErrNotLeader, ErrUnclear, or a refusal of the state machine, which also comes with an
// index. If ctx has already ended, nothing is proposed and Apply returns ctx's error.
func (l *Ledger) Apply(ctx context.Context, c *pb.Command) (uint64, error) {
	data, err := Encode(c)
	if err != nil {
		return 0, err
	}
	if err := ctx.Err(); err != nil {
		return 0, fmt.Errorf("not proposed: %w", err)
	}
	if len(data) > pieceSize {
		var version uint32
		l.View(func(s *pb.State) { version = s.GetVersion() })
		if version >= versionOfPieces {
			return l.applyLarge(ctx, data)
		}
	}
	return l.applyOne(ctx, data)
}

// applyOne proposes an encoded command as one entry.
func (l *Ledger) applyOne(ctx context.Context, data []byte) (uint64, error) {
	limit := l.cfg.StuckAfter
	if d, ok := ctx.Deadline(); ok {
		// raft takes 0 for no limit.
		limit = max(min(limit, time.Until(d)), time.Millisecond)
	}
	var future raft.ApplyFuture
	err := l.propose(ctx, func() raft.Future {
		future = l.raft.Apply(data, limit)
		return future
	})
	switch {
	case err == nil:
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress),
		errors.Is(err, raft.ErrEnqueueTimeout), errors.Is(err, errClosed):
		return 0, fmt.Errorf("%w: %w", ErrNotLeader, err)
	default:
		return 0, fmt.Errorf("%w: %w", ErrIndeterminate, err)
	}
	if refused, ok := future.Response().(error); ok {
		return future.Index(), refused
	}
	return future.Index(), nil
}

// Barrier returns when this replica has applied every earlier committed command. It fails on
// any node but the leader.
func (l *Ledger) Barrier(ctx context.Context) error {
	err := l.propose(ctx, func() raft.Future { return l.raft.Barrier(l.cfg.StuckAfter) })
	if err != nil {
		return fmt.Errorf("ledger barrier: %w", err)
	}
	return nil
}

// propose starts a raft operation and waits until it ends, ctx ends, or StuckAfter has
// passed. start runs in its own goroutine, because raft may block it.
func (l *Ledger) propose(ctx context.Context, start func() raft.Future) error {
	p, err := l.pending.begin()
	if err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { // ends when raft answers; Close waits for it
		err := start().Error()
		l.progress.record(err)
		l.pending.end(p)
		ended <- err
	}()
	limit := time.NewTimer(l.cfg.StuckAfter)
	defer limit.Stop()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-limit.C:
		return errRaftTimeout
	case <-l.done:
		return errRaftTimeout
	}
}

// stuckTicks is how many checks a proposal must stay open, while the disk hangs, to count as
// stuck.
const stuckTicks = 10

// pending tracks the proposals that raft has not answered. They outlive their callers, whose
// deadlines are shorter than the time after which a disk counts as stuck.
type pending struct {
	mu      sync.Mutex
	open    map[*proposal]bool
	closed  bool
	held    bool          // proposals are refused during a transfer of the leadership
	drained chan struct{} // closed when pending is closed and no proposal is open
}

type proposal struct {
	began time.Time
	// ticks counts the checks that found the proposal open while the disk hung. Counting
	// checks instead of time keeps the pause of a frozen process from looking like a hanging
	// disk.
	ticks int
}

func newPending() *pending {
	return &pending{open: map[*proposal]bool{}, drained: make(chan struct{})}
}

func (ps *pending) begin() (*proposal, error) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.closed {
		return nil, errClosed
	}
	if ps.held {
		return nil, raft.ErrLeadershipTransferInProgress
	}
	p := &proposal{began: time.Now()}
	ps.open[p] = true
	return p, nil
}

func (ps *pending) end(p *proposal) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	delete(ps.open, p)
	if ps.closed && len(ps.open) == 0 {
		close(ps.drained)
	}
}

// hold refuses further proposals until resume is called.
func (ps *pending) hold() (resume func(), err error) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.held {
		return nil, raft.ErrLeadershipTransferInProgress
	}
	ps.held = true
	return func() {
		ps.mu.Lock()
		defer ps.mu.Unlock()
		ps.held = false
	}, nil
}

func (ps *pending) none() bool {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return len(ps.open) == 0
}

// close refuses further proposals. The returned channel is closed when no proposal is open.
func (ps *pending) close() <-chan struct{} {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if !ps.closed {
		ps.closed = true
		if len(ps.open) == 0 {
			close(ps.drained)
		}
	}
	return ps.drained
}

// stuck is called at regular intervals with the state of the disk. It returns how long the
// oldest stuck proposal has been open, 0 if none is stuck.
func (ps *pending) stuck(hangs bool) (silent time.Duration) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for p := range ps.open {
		if !hangs { // the node does not lead, or only its network is slow
			p.ticks = 0
			continue
		}
		if p.ticks++; p.ticks >= stuckTicks {
			silent = max(silent, time.Since(p.began))
		}
	}
	return silent
}
