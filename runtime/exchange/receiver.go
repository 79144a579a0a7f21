package exchange

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// receiver runs one receive location. It feeds the handler's messages to the intake, and carries out
// the intake's effects.
type receiver struct {
	name, record string
	listens      bool
	intake       *guardedIntake
	handler      *sources.Handler
	delivery     *delivery.Config
	tasks        *taskGroup
	drained      chan struct{}              // closed when the location is stopping and nothing is in flight
	running      map[string]runningDelivery // by key; guarded by the intake's lock

	scheduler  *scheduler
	waker      *waker
	janitor    *janitor
	recaller   *recaller
	idle       *idleItems
	kept       *keptItems
	releaser   *releaser
	checkpoint *checkpointStore
	locker     *locker             // nil unless the location is shared
	files      *sources.ClaimFiles // nil unless the location holds claim content
}

type runningDelivery struct {
	*delivery.Delivery
	done       chan struct{} // closed once the delivery is no longer in flight
	isResponse bool
}

func (r *receiver) attach(link Link) {
	r.intake.do(func(m *intake.Machine) {
		if r.listens && r.handler.Link() == link {
			m.Reopened()
			return
		}
		r.handler.Attach(link)
		m.Attached()
	})
}

// handle processes a message of the location's handler.
func (r *receiver) handle(link Link, msg *adapterpb.FromAdapter) {
	if r.handler.Reply(link, msg) {
		return
	}
	if a := msg.GetAcknowledged(); a != nil {
		r.delivery.Observers.RecordAcknowledged(a)
		return
	}
	if refused := msg.GetRefused(); refused != nil {
		r.delivery.Observers.RecordRefused(refused)
		return
	}
	m := r.intake.lock()
	defer r.intake.unlock()
	switch {
	case r.handler.Link() != link: // the handler has been replaced
		return
	case msg.GetCheckpoint() != nil:
		r.tasks.start(r.checkpoint.answer(link, msg.GetCheckpoint()))
	case msg.GetPositionSet() != nil:
		r.checkpoint.positionSet(msg.GetPositionSet())
	case msg.GetListing() != nil && r.files != nil && !msg.GetListing().GetConfirming():
		r.files.Listed(msg.GetListing())
	}
	m.Handle(msg)
}

// perform starts an effect. It runs under the intake's lock, and must not block.
func (r *receiver) perform(effect intake.Effect) {
	switch e := effect.(type) {
	case intake.Start:
		r.start(e.Job)
	case intake.Lock:
		link := r.handler.Link()
		r.delivery.Go(func() { r.locker.lock(r.tasks.ctx, e.Candidate, func() bool { return r.handler.Link() == link }) })
	case intake.StoreRequest:
		session := r.handler.Open(e.Key())
		r.tasks.start(func(ctx context.Context) {
			defer r.handler.Close(session)
			delivery.StoreRequest(ctx, r.delivery, e.Candidate, session, func() {
				r.intake.do(func(m *intake.Machine) { m.Requests.RequestStored(e.Key()) })
			})
		})
	case intake.RepeatRefusal:
		session := r.handler.Open(e.Key())
		r.tasks.start(func(ctx context.Context) {
			defer r.handler.Close(session)
			delivery.RepeatRefusal(ctx, r.delivery, e.Job, session)
		})
	case intake.CheckRepeat:
		r.checkRepeat(e)
	case intake.RecordConflict:
		r.tasks.start(func(context.Context) { r.delivery.Observers.RecordConflict(e.Key, e.MessageID) })
	case intake.SenderLeft:
		r.running[e.Key].SenderLeft()
	case intake.Reclaim:
		r.running[e.Key].Reclaim()
	case intake.Inherit:
		r.tasks.start(func(ctx context.Context) { r.locker.take(ctx, e.Key) })
	case intake.ResumeRepeated:
		r.tasks.start(func(ctx context.Context) {
			r.idle.resume(ctx, e.Key(), e.Fate, reasonRepeated)
			r.intake.do(func(m *intake.Machine) { m.Enqueuer.Enqueue(e.Candidate) })
		})
	case intake.EndRecall:
		r.tasks.start(func(ctx context.Context) {
			r.idle.commit(ctx, e.Changes)
			r.intake.do(func(m *intake.Machine) { m.Recalls.RecallEnded(e.Key) })
		})
	case intake.MarkOvertaken:
		r.tasks.start(func(ctx context.Context) { r.idle.markOvertaken(ctx, e.Change) })
	case intake.Send:
		link := r.handler.Link()
		r.tasks.start(func(ctx context.Context) { _ = link.Send(ctx, e.Message) }) // a new handler starts over
	case intake.Proceed:
		r.running[e.Key].Proceed()
	case intake.Resume:
		e.Ready <- struct{}{}
	case intake.WakeAt:
		r.waker.timer.Reset(time.Until(e.Time))
	case intake.CountActive:
		r.delivery.Fates.Committer.CountActive(e.By)
	case intake.Park:
		r.running[e.Key].Park()
	case intake.Missing:
		d := r.running[e.Key]
		r.tasks.start(func(context.Context) { d.Missing(r.kept.ctx) })
	case intake.Surveyed:
		r.releaser.surveyed(e.Items)
	case intake.Recall:
		r.tasks.start(r.recaller.request)
	case intake.Reschedule:
		r.scheduler.nudge()
	case intake.Drain:
		for _, d := range r.running {
			if !e.ExceptResponses {
				d.Drain()
			} else if !d.isResponse {
				d.DrainExceptResults()
			}
		}
	case intake.Drained:
		close(r.drained)
	}
}

func (r *receiver) checkRepeat(e intake.CheckRepeat) {
	link := r.handler.Link()
	session := r.handler.Open(e.Key())
	r.tasks.start(func(ctx context.Context) {
		err := delivery.CheckRepeat(ctx, r.delivery, e.Job, e.MessageID, session)
		r.handler.Close(session)
		if err != nil {
			return // its sender has an answer, or the tenure has ended
		}
		r.intake.do(func(m *intake.Machine) {
			if r.handler.Link() == link {
				m.Requests.Checked(e.Candidate)
			}
		})
	})
}

func (r *receiver) start(job items.Job) {
	key := job.Key()
	committer := r.delivery.Fates.Committer
	session := r.handler.Open(key)
	d := runningDelivery{delivery.New(r.delivery, job, session), make(chan struct{}), job.IsResponse()}
	if job.Sequenced {
		d.Follow(r.running[job.After].Delivery)
	}
	r.running[key] = d
	active := 1
	if job.After != "" {
		active = 0 // its commits wait for those of the item before it
	}
	committer.CountActive(active)
	r.delivery.Go(func() {
		outcome := d.Run(r.tasks.ctx)
		committer.CountActive(-active)
		r.handler.Close(session)
		r.intake.do(func(m *intake.Machine) {
			delete(r.running, key)
			m.Finished(key, outcome)
		})
		close(d.done) // last, so that a resume right after Suspend is not skipped as in flight
	})
}

// stopIntake returns a channel that is closed once nothing is in flight. It is idempotent.
func (r *receiver) stopIntake() <-chan struct{} {
	r.intake.do((*intake.Machine).Stop)
	return r.drained
}

// close cancels the location's deliveries and tasks and waits for them to end.
func (r *receiver) close() {
	r.tasks.stop()
	<-r.stopIntake() // does not block for long, because every step honors the tasks' context
}
