package exchange

import (
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// janitor does a location's periodic work: it removes unneeded fates from the ledger, and repeats
// pending requests to the source.
type janitor struct {
	intake    *guardedIntake
	idle      *idleItems
	kept      *keptItems
	recaller  *recaller
	scheduler *scheduler
	locker    *locker // may be nil
	delivery  *delivery.Config
}

func (j *janitor) run(ctx context.Context) {
	pause.Every(ctx, intake.TickInterval, func() {
		if j.locker != nil && !j.locker.maintain(ctx) {
			return
		}
		now := time.Now()
		othersStalled := j.locker != nil && j.locker.isAnotherNodeStalled(now)
		j.intake.do(func(m *intake.Machine) { m.Tick(othersStalled) })
		j.recaller.applyCommands()
		j.recaller.request(ctx)
		j.kept.check(ctx)
		if j.kept.store.Unavailable() == "" { // otherwise the store's contents are unknown
			j.withdraw(ctx)
			j.cleanUp(ctx, ask(j.intake, func(m *intake.Machine) []*pb.FateChange { return m.Expired(now) }))
			j.cleanUp(ctx, ask(j.intake, func(m *intake.Machine) []*pb.FateChange { return m.Absent(now) }))
		}
		j.scheduler.savePoll(ctx)
		if ask(j.intake, func(m *intake.Machine) bool { return m.Gap.CaughtUp() }) {
			j.endDoubt(ctx)
		}
	})
}

// endDoubt commits that unknown items are new again after a restore.
func (j *janitor) endDoubt(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, commit.ProposeTimeout)
	defer cancel()
	release := &pb.ReleaseLocation{CaughtUp: j.idle.record}
	err := j.idle.propose(ctx, &pb.Command{Kind: &pb.Command_ReleaseLocation{ReleaseLocation: release}, AtMs: time.Now().UnixMilli()})
	if err == nil { // otherwise the next tick retries
		j.intake.do(func(m *intake.Machine) { m.Gap.SetStopped(time.Time{}) })
	}
}

func (j *janitor) cleanUp(ctx context.Context, changes []*pb.FateChange) {
	changes = slices.DeleteFunc(changes, func(c *pb.FateChange) bool { return c.GetForget() != nil && !j.kept.release(c.GetKey()) })
	for _, group := range commit.Split(changes) {
		j.idle.commit(ctx, group)
	}
	j.intake.do(func(m *intake.Machine) { m.Expiries.CleanedUp() })
}

// withdraw takes back the files that were staged for items that have left their source, and resumes
// suspended items that every port already has.
func (j *janitor) withdraw(ctx context.Context) {
	withdrawn := ask(j.intake, (*intake.Machine).Withdrawn)
	for key, fate := range withdrawn {
		if err := delivery.Withdraw(ctx, j.delivery, key, fate); err != nil {
			j.idle.log.Info("cannot withdraw a staged message; will retry", "item", key, "error", err)
			break // the others would probably wait for the same port
		}
	}
	j.intake.do(func(m *intake.Machine) { m.Expiries.CleanedUp() })
	for key := range withdrawn {
		if fate := ask(j.intake, func(m *intake.Machine) *pb.Fate { return m.NeedlesslyHeldBack(key) }); fate != nil {
			j.idle.resume(ctx, key, fate, "resumed automatically: every port already has it")
		}
	}
}
