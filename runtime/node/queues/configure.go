package queues

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/membership"
)

// sectionUpdate is a new queue_server section, or the reason why the cluster's section cannot be
// applied on this node.
type sectionUpdate struct {
	section config.QueueServerSection
	problem string
}

// Configure starts, restarts or stops the server in the background if its section has changed.
// Calls must not overlap.
func (q *Queues) Configure(section config.QueueServerSection, misfit error) {
	update := sectionUpdate{section: section}
	if misfit != nil {
		update.problem = misfit.Error()
	}
	select {
	case <-q.updates: // only the latest matters
	default:
	}
	q.updates <- update
}

// Start runs the server whenever it is enabled, until stop.
func (q *Queues) Start() (stop func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { // ends with stop
		defer close(done)
		q.supervise(ctx)
	}()
	return func(ctx context.Context) error {
		cancel()
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return fmt.Errorf("queue server: %w", ctx.Err())
		}
	}
}

func (q *Queues) supervise(ctx context.Context) {
	section, stop := q.cfg.File.QueueServer, q.runServer(ctx)
	repair := time.NewTicker(repairInterval)
	defer repair.Stop()
	for {
		select {
		case <-ctx.Done():
			stop()
			return
		case update := <-q.updates:
			if update.section != section {
				stop()
				if section = update.section; !q.replaceServer(&update) {
					section = config.QueueServerSection{}
				}
				stop = q.runServer(ctx)
			}
			q.misfit.Store(&update.problem)
		case <-repair.C:
			if !q.mayRepair(ctx) {
				continue
			}
			stop()
			q.replaceStore()
			update := sectionUpdate{section: section}
			if !q.replaceServer(&update) { // announces the new disk ID
				section = config.QueueServerSection{}
				q.misfit.Store(&update.problem)
			}
			stop = q.runServer(ctx)
		}
	}
}

// runServer runs the current server, if any. stop returns when its process has exited.
func (q *Queues) runServer(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	if server := q.server.Load(); server != nil {
		running.Go(func() { server.Run(ctx) })
		running.Go(func() { q.finishImport(ctx, server) })
		running.Go(func() { q.publishSoleReaders(ctx, server.AccessFile()) })
	}
	return func() { cancel(); running.Wait() }
}

// replaceServer creates the server for a section and announces it to the other nodes. On failure
// it sets the update's problem, and the node has no server.
func (q *Queues) replaceServer(update *sectionUpdate) (ok bool) {
	f := *q.cfg.File
	f.QueueServer = update.section
	disk, err := Disk(&f, q.cfg.LedgerDisk)
	if err != nil {
		update.problem, f.QueueServer = err.Error(), config.QueueServerSection{}
	}
	q.server.Store(q.newServer(&f, disk))
	address := f.Listen.Advertised(Address(f.QueueServer))
	if err := q.cfg.Membership.Update(func(m *membership.Meta) { m.QueueAddress, m.QueueDisk = address, disk }); err != nil {
		q.cfg.Log.Warn("cannot gossip the queue server's address yet", "error", err)
	}
	return err == nil
}

// Announced reports whether every live node has announced a queue server.
func (q *Queues) Announced() bool {
	for _, m := range q.cfg.Membership.Members() {
		if m.State == membership.Alive && m.QueueAddress == "" {
			return false
		}
	}
	return true
}
