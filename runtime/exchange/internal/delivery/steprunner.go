package delivery

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
)

// stepRunner runs the steps of a location or port for one message.
type stepRunner struct {
	journal *journal
	fate    *itemFate
	halt    *halt
	spool   *spool.Spool
	warned  atomic.Bool // the log says that the steps cannot run
	// isOutdated, if not nil, reports whether a deployment has replaced the steps that run waits for.
	isOutdated func() bool
}

// recordCounts adds each step's counts to the history. port is empty for the location's steps.
func (j *journal) recordCounts(port string, result *pipeline.Result) {
	if !j.hasHistory() {
		return
	}
	for _, counts := range result.Steps {
		j.addEvent(Event{Kind: "counted", Port: port, Text: counts.String()})
	}
}

// stepsUnavailable means that steps cannot run now, for example because a program is missing or a
// counter is on hold.
type stepsUnavailable struct{ error }

// run is like try, but waits while the steps cannot run: returning the item to a broker would use up
// its delivery limit.
func (r *stepRunner) run(ctx context.Context, steps ports.Pipeline, m *Message, o pipeline.Options) (*pipeline.Result, *spool.Reservation, error) {
	for tries := 0; ; tries++ {
		result, room, err := r.try(ctx, steps, m, o)
		if !errors.As(err, new(stepsUnavailable)) {
			return result, room, err
		}
		if err := r.halt.sleep(ctx, ports.OutageDelay(tries)); err != nil {
			return nil, nil, err
		}
		if r.isOutdated != nil && r.isOutdated() {
			return nil, nil, errStepsChanged
		}
	}
}

// try runs steps on a message once. The caller must free the reservation.
func (r *stepRunner) try(ctx context.Context, steps ports.Pipeline, m *Message, o pipeline.Options) (*pipeline.Result, *spool.Reservation, error) {
	if !r.fate.hasProgress() {
		return nil, nil, errors.New("steps cannot run until every node runs this version of Fairlead")
	}
	room := r.spool.Scratch()
	o.Dir = room.Dir()
	o.MaxBytes = r.spool.Budget()
	var result *pipeline.Result
	err := room.Guard(ctx, func(ctx context.Context) (err error) {
		result, err = steps.Run(ctx, m, o)
		return err
	})
	if err == nil {
		room.Grow(result.Bytes)
		return result, room, nil
	}
	room.Free()
	if ctx.Err() != nil || errors.As(err, new(*pipeline.Failure)) {
		return nil, nil, cmp.Or(ctx.Err(), err)
	}
	if !r.warned.Swap(true) {
		r.journal.log().Warn("cannot run steps; retrying", "error", err)
	}
	r.journal.to.Status.Note(r.journal.name(), err)
	r.journal.noteUndelivered(err.Error())
	r.halt.waited.Store(true)
	return nil, nil, stepsUnavailable{err}
}
