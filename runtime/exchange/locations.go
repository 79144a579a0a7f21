package exchange

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A deployment replaces individual locations while the others keep running: the caller drains
// the location, closes its endpoint, removes it, and adds its replacement. Add and Remove must
// not run concurrently with each other or with Close.

// Add starts a location, which is idle until Attach gives it a handler. fates must include every
// change that was committed for the location's record.
func (e *Exchange) Add(l Location, fates map[string]*pb.Fate) {
	r := e.newReceiver(&l, fates)
	e.receivers.removed.Delete(l.record())
	e.receivers.set(l.Name, r)
	r.tasks.start(r.janitor.run)
	r.tasks.start(r.waker.run)
	r.tasks.start(r.scheduler.run)
	if l.Shared {
		r.tasks.start(r.locker.run)
	}
	if l.KeepShared {
		r.tasks.start(func(ctx context.Context) { r.kept.watch(ctx, r.scheduler.nudge) })
	}
}

// StopIntake prevents the locations from starting deliveries and cancels their retry waits.
// Responses continue until DrainLocations stops them.
func (e *Exchange) StopIntake(locations []string) {
	for _, r := range e.receivers.named(locations) {
		r.stopIntake()
	}
}

// DrainLocations is like Drain, but only for the named locations. It is idempotent.
func (e *Exchange) DrainLocations(ctx context.Context, locations []string) {
	e.StopIntake(locations)                   // stop all first, so that a slow location does not use up the others' time
	finishing, cancel := withHalfTimeout(ctx) // the other half is for the sends in flight, which must not end in doubt
	defer cancel()
	for _, r := range e.receivers.named(locations) {
		context.AfterFunc(finishing, func() { r.intake.do((*intake.Machine).StopResponses) })
	}
	for _, r := range e.receivers.named(locations) {
		select {
		case <-r.stopIntake():
			r.scheduler.savePoll(ctx)
		case <-ctx.Done():
		}
	}
	if len(locations) > 0 {
		e.committer.Sync(ctx)
	}
}

// withHalfTimeout returns a context that expires halfway to the deadline of ctx.
func withHalfTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Until(deadline)/2)
}

// Remove cancels the locations' deliveries immediately. It blocks until all their commits have a
// result or ctx is done.
func (e *Exchange) Remove(ctx context.Context, locations []string) {
	var closing sync.WaitGroup
	for _, r := range e.receivers.named(locations) {
		closing.Go(func() {
			r.close()
			e.receivers.set(r.name, nil)
			e.receivers.removed.Store(r.record, nil)
		})
	}
	closing.Wait()
	if len(locations) > 0 {
		e.committer.Sync(ctx)
		e.locks.ReleaseUnused(ctx)
	}
}

// SetPorts replaces the deployed send ports and their policies.
func (e *Exchange) SetPorts(policies map[string]PortPolicy) { e.sendPorts.Update(policies) }

// RetryPort immediately retries the messages waiting for a port and resets their retry counts.
// Call it after the port's settings have changed.
func (e *Exchange) RetryPort(name string) {
	if p := e.sendPorts.Get(name); p != nil {
		p.Reset()
	}
}

// SetRoute replaces the [Location.Route] of a location that has one.
func (e *Exchange) SetRoute(location string, route func(properties map[string]string) ([]string, error)) {
	if r := e.receivers.get(location); r != nil {
		r.delivery.Router.Replace(route)
	}
}

// receiverSet holds the running locations by name. Lookups are lock-free, because every message
// needs one.
type receiverSet struct {
	updating sync.Mutex
	byName   atomic.Pointer[map[string]*receiver] // replaced and never modified
	removed  sync.Map                             // records of the locations that ran here and were removed
}

func (s *receiverSet) all() map[string]*receiver {
	if m := s.byName.Load(); m != nil {
		return *m
	}
	return nil
}

func (s *receiverSet) get(name string) *receiver { return s.all()[name] }

func (s *receiverSet) names() []string { return slices.Collect(maps.Keys(s.all())) }

func (s *receiverSet) named(names []string) (found []*receiver) {
	for _, name := range names {
		if r := s.get(name); r != nil {
			found = append(found, r)
		}
	}
	return found
}

// set adds a receiver, or removes it if r is nil.
func (s *receiverSet) set(name string, r *receiver) {
	s.updating.Lock()
	defer s.updating.Unlock()
	next := map[string]*receiver{}
	maps.Copy(next, s.all())
	next[name] = r
	if r == nil {
		delete(next, name)
	}
	s.byName.Store(&next)
}

func (s *receiverSet) claimFiles(location string) *sources.ClaimFiles {
	if r := s.get(location); r != nil {
		return r.files
	}
	return nil
}

// surrender implements delivery.Config.Surrender. until is when all predecessors have stopped.
func (s *receiverSet) surrender(from ledger.Predecessor, key string, replica *pb.Fate, until time.Time) (*pb.Fate, func()) {
	if r := s.get(from.Location); r != nil && r.record == from.Record {
		fate := ask(r.intake, func(m *intake.Machine) *pb.Fate { return m.Surrender(key) })
		return fate, func() { r.intake.SetFate(key, fate, fate.GetState() == pb.Fate_INTENDED) }
	}
	if _, drained := s.removed.Load(from.Record); drained || time.Now().After(until) {
		return replica, nil
	}
	return nil, nil
}
