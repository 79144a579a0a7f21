package delivery

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A run is a group of messages that are ready for the same step. One goroutine takes them through the
// steps of Delivery.transfer, so that they share its four waits: for the intent, the port, the commit of
// the arrival, and the source. A run only schedules those steps, and has no state of its own. A message
// that fails, or must wait for anything else, leaves its run and continues from that step by itself.

// settleTogetherFor is how long a run waits for its source to confirm all verdicts.
const settleTogetherFor = 100 * time.Millisecond

// stopPoint is where a branch returns errInRun, so that its run can take the next step for all its messages.
type stopPoint uint8

const (
	nowhere stopPoint = iota
	beforeCall
	beforeCommit // of the arrival
)

var errInRun = errors.New("the message's run takes the next step")

// Runner runs the deliveries of one location. Safe for concurrent use.
type Runner struct {
	ctx context.Context // the location's lifetime
	cfg *Config
	// started forms runs of new deliveries. arrived forms them anew from the sends that have succeeded, so
	// that a slow send delays no other.
	started gatherer[*member]
	arrived gatherer[*member]
}

// member is a message in a run, or one of its branches.
type member struct {
	d      *Delivery
	pass   *pass
	branch *branch
	send   *portSend
	// changes are for the run's next commit, and err is their result.
	changes []*pb.FateChange
	durable bool
	err     error
}

// NewRunner returns the Runner of a location, whose deliveries end when ctx is done.
func NewRunner(ctx context.Context, cfg *Config) *Runner {
	r := &Runner{ctx: ctx, cfg: cfg}
	r.started = gatherer[*member]{spawn: cfg.Go, process: r.route}
	r.arrived = gatherer[*member]{spawn: cfg.Go, process: r.commitArrivals}
	return r
}

// Start begins a delivery without blocking. finished is called once it has released its item.
func (r *Runner) Start(d *Delivery, finished func(items.Outcome)) {
	d.finished = finished
	d.afterPass = func(err error) { d.conclude(r.ctx, d.settleIfDelivered(r.ctx, err)) }
	if r.isReady(&d.job) {
		r.started.add(&member{d: d})
	} else {
		r.cfg.Go(func() { d.conclude(r.ctx, d.perform(r.ctx, d.job.Action)) })
	}
}

// isReady reports whether a job is a broker's new message that can be routed without waiting for anything.
func (r *Runner) isReady(job *items.Job) bool {
	isNew := job.Action == items.DeliverNew && job.Fate == nil && !job.InDoubt && len(job.Originals) == 0
	offered := job.Kind == items.Pushed && job.Content != nil && !job.Sequenced
	needsDisk := r.cfg.ArchiveAll || job.Content.GetGone()
	needsCall := r.cfg.Steps != nil || r.cfg.Claims.Location != ""
	mayLoop := r.cfg.Observers.Loops != nil // suspending a message takes several round trips
	return isNew && offered && !needsDisk && !needsCall && !mayLoop
}

// takesOneCall reports whether a port needs nothing but one call to send a message now.
func (r *Runner) takesOneCall(d *Delivery, port string) bool {
	policy := r.cfg.Ports.Policy(port)
	usesClaims := policy.ClaimCheck != nil || policy.HoldsContent
	can := d.sends.capabilitiesIfReady(r.ctx, port)
	return can.Running && !can.Stages && !usesClaims
}

// leave lets a delivery end by itself, with the result of its latest step.
func (r *Runner) leave(d *Delivery, err error) { r.cfg.Go(func() { d.conclude(r.ctx, err) }) }

// route divides new deliveries into one run for each set of ports, so that no port delays the others.
func (r *Runner) route(started []*member) {
	type route struct {
		ports []string
		run   []*member
	}
	routes := map[string]route{}
	for _, m := range started {
		d := m.d
		if err := d.prepare(r.ctx); err != nil {
			r.leave(d, err)
			continue
		}
		d.choice.routes = r.cfg.Router.route.Load()
		to, err := d.choice.portsOf(d.steps.m)
		if err != nil {
			to = nil // Delivery.route reports it
		}
		key := strings.Join(to, " ")
		routes[key] = route{ports: to, run: append(routes[key].run, m)}
	}
	for _, next := range routes {
		r.cfg.Go(func() { r.commitIntents(next.run, next.ports) })
	}
}

func (r *Runner) commitIntents(run []*member, to []string) {
	needsMore := func(port string) bool { return !r.takesOneCall(run[0].d, port) }
	if len(to) == 0 || slices.ContainsFunc(to, needsMore) {
		for _, m := range run {
			r.cfg.Go(func() { m.d.afterPass(m.d.send(r.ctx, m.d.steps.m)) })
		}
		return
	}
	planned := run[:0]
	for _, m := range run {
		m.d.journal.at(AtRouted)
		m.changes, _, m.err = m.d.plan(r.ctx, to, nil, false)
		if m.err != nil {
			r.leave(m.d, m.err)
			continue
		}
		planned = append(planned, m)
	}
	r.commit(planned, r.fanOut)
}

// commit commits the changes of a run, and continues with next. The ledger rejects them as a whole, so
// after a rejection each message tries again as a run of one.
func (r *Runner) commit(run []*member, next func([]*member)) {
	all := make([]*pb.FateChange, 0, len(run))
	for _, m := range run {
		m.durable = m.d.fate.address(m.changes)
		if m.durable {
			all = append(all, m.changes...)
		}
	}
	var err error
	if len(all) > 0 {
		err = r.cfg.Fates.Committer.Commit(r.ctx, all...)
	}
	if errors.Is(err, ledger.ErrIllegal) && len(run) > 1 {
		for _, m := range run {
			r.cfg.Go(func() { r.commit([]*member{m}, next) })
		}
		return
	}
	for _, m := range run {
		if m.durable {
			m.err = m.d.fate.endCommit(m.changes, err)
		} else {
			m.err = m.d.fate.apply(m.changes)
		}
	}
	next(run)
}

// fanOut divides a run into one for each port.
func (r *Runner) fanOut(run []*member) {
	byPort := map[string][]*member{}
	for _, m := range run {
		if m.err != nil {
			r.leave(m.d, m.d.intentFailed(m.err))
			continue
		}
		p := beginPass(r.ctx, m.d, m.d.steps.m)
		for i := range p.branches {
			b := &p.branches[i]
			byPort[b.port] = append(byPort[b.port], &member{d: m.d, pass: p, branch: b})
		}
	}
	for port, branches := range byPort {
		r.cfg.Go(func() { r.send(branches, port) })
	}
}

// send makes the first attempt of each branch, in one call to their port.
func (r *Runner) send(run []*member, port string) {
	if !r.takesOneCall(run[0].d, port) { // the port has changed during the commit
		for _, m := range run {
			r.continueAlone(m)
		}
		return
	}
	batch := make([]ports.Request, 0, len(run))
	waiters := make([]waiter, len(run))
	for i, m := range run {
		if r.advance(m, beforeCall) {
			m.send = m.branch.send
			waiters[i] = waiter{runner: r, member: m}
			request := m.send.call.request
			request.Waiter = &waiters[i]
			batch = append(batch, request)
		}
	}
	if len(batch) == 0 {
		return
	}
	for i, result := range r.cfg.Ports.Caller.CallBatch(r.ctx, r.cfg.Ports.Tenure, batch) {
		batch[i].Waiter.Answered(result) // a Caller may ignore the waiters
	}
}

// advance runs a branch, and reports whether it has reached stop. Otherwise it has left its run.
func (r *Runner) advance(m *member, stop stopPoint) bool {
	err := m.d.sends.deliver(r.ctx, m.branch, stop)
	if errors.Is(err, errInRun) {
		return true
	}
	if m.pass.leaveBranch(r.ctx, m.branch, err) {
		r.endPassAlone(m)
	}
	return false
}

func (r *Runner) continueAlone(m *member) {
	r.cfg.Go(func() { m.pass.continueBranch(r.ctx, m.branch) })
}

func (r *Runner) endPassAlone(m *member) { r.cfg.Go(func() { m.d.afterPass(m.pass.end(r.ctx)) }) }

// waiter continues a branch when its port has answered.
type waiter struct {
	runner *Runner
	member *member // nil once it has its answer
}

// Answered implements ports.Waiter.
func (w *waiter) Answered(result ports.Result) {
	m := w.member
	if m == nil {
		return
	}
	w.member = nil
	call := m.send.call
	call.result = result
	needsMore := call.request.WantsResponse || result.Reply.Replaced != "" // both are recorded first
	if result.Err != nil || needsMore {
		w.runner.continueAlone(m)
	} else {
		w.runner.arrived.add(m)
	}
}

func (r *Runner) commitArrivals(run []*member) {
	arrived := run[:0]
	for _, m := range run {
		if r.advance(m, beforeCommit) {
			m.changes = []*pb.FateChange{m.d.sends.finishedChange(m.send)}
			arrived = append(arrived, m)
		}
	}
	r.commit(arrived, r.settle)
}

// settle ends the branches of a run, and settles the messages that all their ports now have.
func (r *Runner) settle(run []*member) {
	settling := make([]*Delivery, 0, len(run))
	for _, m := range run {
		last := m.pass.leaveBranch(r.ctx, m.branch, m.d.sends.delivered(r.ctx, m.send, m.err))
		if last && r.mayRemove(m) {
			m.d.reader.session.BeginSettle(r.ctx)
			settling = append(settling, m.d)
		}
	}
	together, cancel := context.WithTimeout(r.ctx, settleTogetherFor)
	defer cancel()
	for _, d := range settling {
		if d.reader.session.AwaitSettled(together) {
			d.conclude(r.ctx, d.remove(r.ctx))
		} else {
			r.cfg.Go(func() { d.conclude(r.ctx, d.remove(r.ctx)) })
		}
	}
}

// mayRemove ends a message's pass, and reports whether its item may leave the source. Otherwise the
// message has left its run.
func (r *Runner) mayRemove(m *member) bool {
	d := m.d
	mayBeOutdated := d.halt.waited.Load() || r.cfg.Ports.DestinationChanged(d.fate.current())
	if !d.fate.isDelivered() || mayBeOutdated { // it may have to be suspended
		r.endPassAlone(m)
		return false
	}
	removable := false
	err := m.pass.end(r.ctx)
	if err == nil {
		d.journal.at(AtDelivered)
		removable, err = d.beginSettling(r.ctx)
	}
	if !removable {
		r.leave(d, err)
	}
	return removable
}
