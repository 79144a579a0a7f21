package handler

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// PrepareSpec describes the process that Prepare starts. Fields have the same meaning as in
// Spec.
type PrepareSpec struct {
	Binary     Binary
	RuntimeDir string
	Inherit    []*os.File
	Env        []string
	// Log receives the process's log records, tagged with the adapter, until a handler takes
	// over the process.
	Log        *slog.Logger
	KillWithin time.Duration
	// Host and Memory limit the memory of a process that runs steps. Do not pass a process with a
	// limit to Start.
	Host   string
	Memory int64

	times     times
	killFuncs killFuncs
}

// Prepared is an adapter process that has been launched and verified and is waiting for its
// configuration. It can wait indefinitely, and without an endpoint and a lease it cannot act.
// Like every handler, it exits with the runtime. Safe for concurrent use; all methods accept a
// nil receiver.
type Prepared struct {
	binary Binary
	inst   *instance
	log    *switchHandler
	taken  atomic.Bool
	once   sync.Once
	err    error
	// stopped means that the process was still running when it was closed.
	stopped atomic.Bool
	// overMemory is set before the process is killed for exceeding its limit.
	overMemory atomic.Pointer[error]
}

// livenessTimeout is how long a prepared process may take to respond before it is discarded.
const livenessTimeout = time.Second

// Prepare launches a process for a later Start, which then only has to configure it. ctx applies
// only to the launch. It returns the same errors as Start.
func Prepare(ctx context.Context, ps PrepareSpec) (*Prepared, error) {
	if err := ps.Binary.pin(); err != nil {
		return nil, err
	}
	log := &switchHandler{}
	log.set(orDiscard(ps.Log).With("adapter", ps.Binary.Name))
	s := Spec{
		Binary: ps.Binary, RuntimeDir: ps.RuntimeDir, Inherit: ps.Inherit, Env: ps.Env, Log: slog.New(log),
		KillWithin: ps.KillWithin, times: ps.times.orDefault(), killFuncs: ps.killFuncs, Host: ps.Host, Memory: ps.Memory,
	}
	if err := s.limitMemory(); err != nil {
		return nil, err
	}
	if s.KillWithin <= 0 {
		s.KillWithin = KillWithin
	}
	inst, err := s.launch(ctx)
	if err != nil {
		return nil, err
	}
	p := &Prepared{binary: ps.Binary, inst: inst, log: log}
	if s.Memory > 0 {
		go s.enforceMemory(p) // ends with the process
	}
	return p, nil
}

// take returns the process for a handler of s, or closes it and returns nil if it is not
// usable. Even if the closed process survives, a new one may be launched, because the old
// one has neither endpoint nor lease.
func (p *Prepared) take(ctx context.Context, s Spec) *instance {
	if p == nil || p.taken.Swap(true) {
		return nil
	}
	same := p.binary.key() == s.Binary.key()
	if same && p.answers(ctx) {
		p.log.set(s.Log)
		return p.inst
	}
	s.Log.Info("prepared process is unusable; launching a new one", "pid", p.PID(), "same_binary", same)
	_ = p.shut() // bounded, and close logs the error
	return nil
}

// answers reports whether the process still describes itself correctly. The check takes less
// than a millisecond, and avoids waiting out the start timeout on a dead or stopped process.
func (p *Prepared) answers(ctx context.Context) bool {
	if p.ended() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, livenessTimeout)
	defer cancel()
	return identify(ctx, p.inst, p.binary) == nil
}

// key identifies a pinned binary.
func (b Binary) key() string {
	return strings.Join([]string{b.Name, b.Version, b.SHA256, b.Path}, "\x00")
}

func (p *Prepared) ended() bool {
	select {
	case <-p.Done():
		return true
	default:
		return false
	}
}

// PID returns the process's ID, for display only; 0 for nil.
func (p *Prepared) PID() int {
	if p == nil {
		return 0
	}
	return p.inst.proc.pid()
}

// Done is closed when the process has exited, even if a handler has taken it over. For a nil
// receiver it is already closed.
func (p *Prepared) Done() <-chan struct{} {
	if p == nil {
		return closedCh
	}
	return p.inst.proc.exited
}

// Failure returns why the process has exited. It returns nil while the process runs, and if Close has
// ended it.
func (p *Prepared) Failure() error {
	if p == nil || !p.ended() {
		return nil
	}
	if cause := p.overMemory.Load(); cause != nil {
		return fmt.Errorf("adapter %s (pid %d): %w", p.binary.Name, p.PID(), *cause)
	}
	exit := p.Exit()
	// A process may have crashed just before Close.
	expected := p.inst.proc.killedByUs() || exit.Code == 0
	if expected && p.stopped.Load() {
		return nil
	}
	return exit
}

// Close stops the process unless Start has taken it. It returns when the process is gone, or
// with a *SurvivesError after KillWithin.
func (p *Prepared) Close() error {
	if p == nil || p.taken.Swap(true) {
		return nil
	}
	return p.shut()
}

func (p *Prepared) shut() error {
	p.once.Do(func() {
		p.stopped.Store(!p.ended())
		p.err = p.inst.close(0)
	})
	return p.err
}

var closedCh = func() chan struct{} {
	ch := make(chan struct{})
	close(ch)
	return ch
}()

// switchHandler is a slog handler with a replaceable target: a prepared process logs before
// it belongs to a host.
type switchHandler struct{ to atomic.Pointer[slog.Logger] }

var _ slog.Handler = (*switchHandler)(nil)

func (r *switchHandler) set(log *slog.Logger) { r.to.Store(log) }

func (r *switchHandler) target() slog.Handler { return r.to.Load().Handler() }

func (r *switchHandler) Enabled(ctx context.Context, l slog.Level) bool {
	return r.target().Enabled(ctx, l)
}

func (r *switchHandler) Handle(ctx context.Context, rec slog.Record) error {
	return r.target().Handle(ctx, rec)
}

func (r *switchHandler) WithAttrs(attrs []slog.Attr) slog.Handler { return r.target().WithAttrs(attrs) }

func (r *switchHandler) WithGroup(name string) slog.Handler { return r.target().WithGroup(name) }
