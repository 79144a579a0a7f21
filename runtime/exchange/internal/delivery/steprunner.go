package delivery

import (
	"cmp"
	"context"
	"errors"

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

// run runs steps on a message, and waits while they cannot run. The caller must free the
// reservation, even after an error.
func (r *stepRunner) run(ctx context.Context, steps ports.Pipeline, m *Message, skipBadParts bool) (*pipeline.Result, *spool.Reservation, error) {
	if !r.fate.hasProgress() {
		return nil, nil, errors.New("steps cannot run until every node runs this version of Fairlead")
	}
	for tries := 0; ; tries++ {
		room := r.spool.Scratch()
		result, err := steps.Run(ctx, m, pipeline.Options{Dir: room.Dir(), MaxBytes: r.spool.Budget(), SkipBadParts: skipBadParts})
		if err == nil {
			room.Grow(result.Bytes)
			if tries > 0 {
				r.journal.to.Status.Note(r.journal.name(), nil)
			}
			return result, room, nil
		}
		room.Free()
		if ctx.Err() != nil || errors.As(err, new(*pipeline.Failure)) {
			return nil, nil, cmp.Or(ctx.Err(), err)
		}
		// Wait here: returning the item to a broker would use up its delivery limit.
		wait := ports.OutageDelay(tries)
		r.journal.log().Warn("cannot run steps; retrying", "error", err, "again_in", wait)
		r.journal.to.Status.Note(r.journal.name(), err)
		r.journal.noteUndelivered(err.Error())
		r.halt.waited.Store(true)
		if err := r.halt.sleep(ctx, wait); err != nil {
			return nil, nil, err
		}
	}
}
