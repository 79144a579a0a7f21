// Package workers reuses goroutines for short jobs. A reused goroutine has already grown its
// stack; a new goroutine per message spends a quarter of its time doing that.
package workers

import (
	"context"
	"sync/atomic"
)

// maxIdle is the maximum number of idle goroutines per pool. Deliveries finish in bursts as large as
// max_in_flight, and the next burst needs the same goroutines again.
const maxIdle = 1024

// Pool holds idle goroutines. The caller starts them, so that it can wait for them to exit.
type Pool struct {
	jobs chan func() // unbuffered, so only an idle worker can receive a job
	idle atomic.Int32
}

// New returns a pool without workers.
func New() *Pool { return &Pool{jobs: make(chan func())} }

// Take hands the job to an idle worker. If there is none, it returns false, and the caller
// should start a goroutine that calls Work.
func (p *Pool) Take(job func()) bool {
	select {
	case p.jobs <- job:
		return true
	default:
		return false
	}
}

// Work runs the job and then waits for more. It returns when ctx ends or enough other workers
// are idle.
func (p *Pool) Work(ctx context.Context, job func()) {
	for ; job != nil; job = p.next(ctx) {
		job()
	}
}

func (p *Pool) next(ctx context.Context) func() {
	defer p.idle.Add(-1)
	if p.idle.Add(1) > maxIdle {
		return nil
	}
	select {
	case job := <-p.jobs:
		return job
	case <-ctx.Done():
		return nil
	}
}
