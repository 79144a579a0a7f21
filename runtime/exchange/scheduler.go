package exchange

import (
	"context"
	"log/slog"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// scheduler pauses and polls a location's handler when the intake says so.
type scheduler struct {
	ctx       context.Context // the location's lifetime
	record    string
	intake    *guardedIntake
	handler   *sources.Handler
	committer *commit.Committer
	log       *slog.Logger
	wake      chan struct{} // capacity 1

	saving chan struct{} // capacity 1; held during a commit; guards saved
	saved  *pb.Poll
}

func (s *scheduler) run(ctx context.Context) {
	for ctx.Err() == nil {
		requests, next := s.intake.lock().Schedule()
		s.intake.unlock()
		due := time.After(next)
		for _, m := range requests {
			s.handler.Notify(ctx, m)
		}
		s.savePoll(ctx)
		select {
		case <-due:
		case <-s.wake:
		case <-ctx.Done():
		}
	}
}

// nudge wakes run.
func (s *scheduler) nudge() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// savePoll commits the progress of the poll if it has changed.
func (s *scheduler) savePoll(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	select {
	case s.saving <- struct{}{}:
		defer func() { <-s.saving }()
	case <-ctx.Done():
		return
	}
	now := ask(s.intake, (*intake.Machine).PollProgress)
	stillFinished := !now.GetUnfinished() && !s.saved.GetUnfinished()
	if stillFinished || proto.Equal(now, s.saved) {
		return
	}
	err := s.committer.Commit(ctx, &pb.FateChange{Location: s.record, Change: &pb.FateChange_Poll{Poll: now}})
	if err == nil {
		s.saved = now
	} else if ctx.Err() == nil {
		s.log.Warn("cannot record poll progress", "error", err)
	}
}
