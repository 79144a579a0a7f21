package handler

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// PoolConfig configures a Pool. Fields with the same name as in Spec have the same meaning.
type PoolConfig struct {
	RuntimeDir string
	Inherit    []*os.File
	Env        []string
	Log        *slog.Logger
	KillWithin time.Duration
	// Most is the maximum number of processes in the pool. Default 8.
	Most int

	// prepare and refillAfter are replaced in tests.
	prepare     func(context.Context, PrepareSpec) (*Prepared, error)
	refillAfter time.Duration
}

// Wanted is the number of prepared processes to keep for a binary.
type Wanted struct {
	Binary Binary
	Count  int
}

const (
	// refillAfter is how long a pool waits after a Take before it launches a replacement. A
	// failover is in progress at that point, and a launch costs 50 ms of CPU time or more.
	refillAfter = 2 * time.Second
	// A failed preparation is retried with exponential backoff, from minRetryDelay to
	// maxRetryDelay.
	minRetryDelay = time.Second
	maxRetryDelay = 5 * time.Minute
)

// Pool keeps prepared processes for the adapters that this node may soon have to start, and
// replaces those that are taken or exit. It launches one process at a time. An idle process uses
// no CPU and 18 MB of resident memory, of which 3.5 MB is private and the rest is the binary,
// shared by all its processes. Safe for concurrent use.
type Pool struct {
	cfg    PoolConfig
	cancel context.CancelFunc
	wake   chan struct{}
	done   chan struct{}

	mu     sync.Mutex
	wanted []Wanted
	// idle holds the prepared processes, oldest first.
	idle        []*Prepared
	pausedUntil time.Time // no launches before this time
	failed      map[string]prepareFailure
}

// prepareFailure delays the next preparation of a binary after a failure.
type prepareFailure struct {
	again time.Time
	delay time.Duration
	count int
}

// NewPool starts an empty pool. Call Close to stop it.
func NewPool(cfg PoolConfig) *Pool {
	cfg.Log = orDiscard(cfg.Log)
	if cfg.Most <= 0 {
		cfg.Most = 8
	}
	if cfg.prepare == nil {
		cfg.prepare = Prepare
	}
	if cfg.refillAfter == 0 {
		cfg.refillAfter = refillAfter
	}
	ctx, cancel := context.WithCancel(context.Background())
	p := &Pool{
		cfg: cfg, cancel: cancel, wake: make(chan struct{}, 1), done: make(chan struct{}),
		failed: map[string]prepareFailure{},
	}
	go p.run(ctx)
	return p
}

// Set replaces the number of processes to keep for each binary. List the most important binaries
// first, because the pool may reach Most before the end of the list. Set does not block;
// processes are stopped and launched in the background.
func (p *Pool) Set(wanted []Wanted) {
	p.mu.Lock()
	p.wanted = append([]Wanted(nil), wanted...)
	p.mu.Unlock()
	p.wakeLoop()
}

// Take removes a prepared process of the binary from the pool, or returns nil if none is
// ready; Spec.Prepared accepts both. Take never waits. The caller owns the process.
func (p *Pool) Take(b Binary) *Prepared {
	if b.pin() != nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, q := range p.idle {
		if q.binary.key() == b.key() && !q.ended() {
			p.idle = append(p.idle[:i:i], p.idle[i+1:]...)
			p.pausedUntil = time.Now().Add(p.cfg.refillAfter)
			delete(p.failed, b.key())
			p.wakeLoop()
			return q
		}
	}
	return nil
}

// Len returns the number of idle processes.
func (p *Pool) Len() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.idle)
}

// Close stops the idle processes and returns when they are gone, or after KillWithin. From then
// on, Take returns nil.
func (p *Pool) Close() {
	p.mu.Lock()
	p.wanted = nil
	p.mu.Unlock()
	p.cancel()
	<-p.done
}

func (p *Pool) wakeLoop() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// run maintains the wanted number of processes.
func (p *Pool) run(ctx context.Context) {
	defer close(p.done)
	defer p.closeAll()
	for ctx.Err() == nil {
		closeEach(p.surplus())
		next, wait := p.missing()
		if wait == 0 {
			p.launch(ctx, next)
			continue
		}
		p.await(ctx, wait)
	}
}

// await blocks until a process exits, the wanted numbers change, or wait elapses. A negative
// wait means no timeout.
func (p *Pool) await(ctx context.Context, wait time.Duration) {
	var timer <-chan time.Time
	if wait > 0 {
		t := time.NewTimer(wait)
		defer t.Stop()
		timer = t.C
	}
	ended, stop := p.anyEnd()
	defer stop()
	select {
	case <-ctx.Done():
	case <-p.wake:
	case <-timer:
	case <-ended:
	}
}

// anyEnd returns a channel that receives a value when an idle process exits. stop ends the
// goroutines behind the channel and waits for them.
func (p *Pool) anyEnd() (ended <-chan struct{}, stop func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	ch, over := make(chan struct{}, len(p.idle)), make(chan struct{})
	var watchers sync.WaitGroup
	for _, q := range p.idle {
		watchers.Go(func() {
			select {
			case <-q.Done():
				ch <- struct{}{}
			case <-over:
			}
		})
	}
	return ch, func() { close(over); watchers.Wait() }
}

// surplus removes and returns the processes that have exited or are no longer wanted.
func (p *Pool) surplus() []*Prepared {
	p.mu.Lock()
	defer p.mu.Unlock()
	room := p.counts()
	var keep, drop []*Prepared
	for _, q := range p.idle {
		key := q.binary.key()
		switch {
		case q.ended():
			p.cfg.Log.Warn("prepared process exited unexpectedly", "adapter", q.binary.Name, "pid", q.PID())
			p.noteFailureLocked(key)
			drop = append(drop, q)
		case room[key] == 0:
			drop = append(drop, q)
		default:
			room[key]--
			keep = append(keep, q)
		}
	}
	p.idle = keep
	return drop
}

// counts returns the number of processes to keep for each binary, capped in total by Most.
func (p *Pool) counts() map[string]int {
	counts, left := map[string]int{}, p.cfg.Most
	for _, w := range p.wanted {
		if b := w.Binary; b.pin() == nil {
			n := min(max(w.Count, 0), left)
			counts[b.key()] += n
			left -= n
		}
	}
	return counts
}

// missing returns the next binary to launch, and how long to wait before calling missing
// again: 0 to launch now, negative if no process is missing.
func (p *Pool) missing() (next Binary, wait time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	room, now := p.counts(), time.Now()
	for _, q := range p.idle {
		room[q.binary.key()]--
	}
	wait = -1
	for _, w := range p.wanted {
		b := w.Binary
		if b.pin() != nil || room[b.key()] <= 0 {
			continue
		}
		due := p.pausedUntil
		if t := p.failed[b.key()].again; t.After(due) {
			due = t
		}
		left := due.Sub(now)
		if left <= 0 {
			return b, 0
		}
		if wait < 0 || left < wait {
			wait = left
		}
	}
	return Binary{}, wait
}

func (p *Pool) launch(ctx context.Context, b Binary) {
	q, err := p.cfg.prepare(ctx, PrepareSpec{
		Binary: b, RuntimeDir: p.cfg.RuntimeDir, Inherit: p.cfg.Inherit, Env: p.cfg.Env,
		Log: p.cfg.Log, KillWithin: p.cfg.KillWithin,
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		p.idle = append(p.idle, q)
		return // keep the backoff state, because the process may still exit on its own
	}
	p.noteFailureLocked(b.key())
	if ctx.Err() == nil {
		p.cfg.Log.Warn("cannot prepare a process", "adapter", b.Name, "error", err,
			"again_in", p.failed[b.key()].delay)
	}
}

func (p *Pool) noteFailureLocked(key string) {
	t := p.failed[key]
	t.delay = pause.Doubling(minRetryDelay, maxRetryDelay, t.count)
	t.count++
	t.again = time.Now().Add(t.delay)
	p.failed[key] = t
}

func (p *Pool) closeAll() {
	p.mu.Lock()
	idle := p.idle
	p.idle = nil
	p.mu.Unlock()
	closeEach(idle)
}

// closeEach closes the processes concurrently.
func closeEach(all []*Prepared) {
	var closing sync.WaitGroup
	for _, q := range all {
		closing.Go(func() { _ = q.Close() }) // bounded, and close logs the error
	}
	closing.Wait()
}
