package program

import (
	"slices"
	"sync"
	"time"
)

// maxIdle limits the idle workers of all pools together. A worker counts once it has been idle for
// a tenth of its pool's timeout, or steady traffic for more steps than this would start a process
// for every message.
const maxIdle = 16

var (
	// idleMu guards all pools.
	idleMu sync.Mutex
	// counted has the workers that count toward maxIdle, oldest first.
	counted []*idleWorker
)

// Pool holds idle worker processes, and stops those that stay idle. Safe for concurrent use.
type Pool[W any] struct {
	IdleTimeout time.Duration
	Stop        func(W)

	idle   []*idleWorker
	closed bool
}

type idleWorker struct {
	worker any
	timer  *time.Timer
	expire func() // stops the worker if it is still idle
}

// Take removes and returns the most recently used worker.
func (p *Pool[W]) Take() (worker W, ok bool) {
	idleMu.Lock()
	defer idleMu.Unlock()
	if len(p.idle) == 0 {
		return worker, false
	}
	w := p.idle[len(p.idle)-1]
	p.removeLocked(w)
	return w.worker.(W), true
}

// Put adds a worker, or stops it if the pool is closed.
func (p *Pool[W]) Put(worker W) {
	w := &idleWorker{worker: worker}
	w.expire = func() { p.expire(w) }
	idleMu.Lock()
	p.idle, w.timer = append(p.idle, w), time.AfterFunc(p.IdleTimeout/10, func() { p.count(w) })
	closed := p.closed
	idleMu.Unlock()
	if closed {
		p.StopIdle()
	}
}

// count applies maxIdle to a worker that has stayed idle.
func (p *Pool[W]) count(w *idleWorker) {
	idleMu.Lock()
	if slices.Contains(p.idle, w) {
		counted = append(counted, w)
		w.timer = time.AfterFunc(p.IdleTimeout-p.IdleTimeout/10, w.expire)
	}
	surplus := slices.Clone(counted[:max(0, len(counted)-maxIdle)])
	idleMu.Unlock()
	for _, oldest := range surplus {
		oldest.expire()
	}
}

func (p *Pool[W]) expire(w *idleWorker) {
	idleMu.Lock()
	wasIdle := p.removeLocked(w)
	idleMu.Unlock()
	if wasIdle {
		p.Stop(w.worker.(W))
	}
}

func (p *Pool[W]) removeLocked(w *idleWorker) (wasIdle bool) {
	wasIdle = slices.Contains(p.idle, w)
	same := func(other *idleWorker) bool { return other == w }
	p.idle, counted = slices.DeleteFunc(p.idle, same), slices.DeleteFunc(counted, same)
	w.timer.Stop()
	return wasIdle
}

// StopIdle stops all workers in the pool.
func (p *Pool[W]) StopIdle() {
	idleMu.Lock()
	idle := slices.Clone(p.idle)
	idleMu.Unlock()
	for _, w := range idle {
		w.expire()
	}
}

// Close stops the workers in the pool, and those that are added later.
func (p *Pool[W]) Close() {
	idleMu.Lock()
	p.closed = true
	idleMu.Unlock()
	p.StopIdle()
}
