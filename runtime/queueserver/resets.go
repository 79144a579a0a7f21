package queueserver

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// ResetReportedFor is how long a queue that has lost its messages is reported.
const ResetReportedFor = 24 * time.Hour

// precedes reports whether p can be an earlier position of the same queue as next. A queue that
// starts over numbers its messages from 1 again: either its last number falls, or a number that
// was already in use belongs to a newer message.
func (p Position) precedes(next Position) bool {
	if next.Last < p.Last {
		return false
	}
	if p.LastTime.IsZero() || next.FirstTime.IsZero() || next.First > p.Last {
		return true
	}
	return next.FirstTime.Equal(p.FirstTime) || !next.FirstTime.After(p.LastTime)
}

// resetDetector detects queues that were recreated without their messages. Every node keeps its
// own state file outside the queue directory, so the file survives the loss that it detects. Not
// safe for concurrent use.
type resetDetector struct {
	path string
	log  *slog.Logger

	Positions map[string]Position  `json:"positions"`
	Resets    map[string]time.Time `json:"resets"`
	Losses    []Loss               `json:"losses,omitempty"`
}

func openResetDetector(path string, log *slog.Logger) *resetDetector {
	d := &resetDetector{path: path, log: log}
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, d)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read the queue positions; messages lost before this start will not be reported", "file", path, "error", err)
	}
	if d.Positions == nil {
		d.Positions = map[string]Position{}
	}
	if d.Resets == nil {
		d.Resets = map[string]time.Time{}
	}
	return d
}

// withoutDeleted forgets the queues that an operator has deleted, and returns the other positions.
// A new queue with the name of a deleted one has not lost anything.
func (d *resetDetector) withoutDeleted(positions map[string]Position, deleted map[string]time.Time) map[string]Position {
	isDeleted := func(name string, p Position) bool {
		created, ok := deleted[name]
		return ok && !p.Created.After(created)
	}
	maps.DeleteFunc(d.Positions, isDeleted)
	positions = maps.Clone(positions)
	maps.DeleteFunc(positions, isDeleted)
	return positions
}

// observe records the current positions, and returns when each recent reset was detected, by queue.
func (d *resetDetector) observe(positions map[string]Position, now time.Time) map[string]time.Time {
	changed := false
	for name, next := range positions {
		last := d.Positions[name]
		if !last.precedes(next) {
			d.Resets[name], changed = now, true
			d.log.Error("queue has lost its messages and started over", "queue", name, "last_sequence", last.Last)
		}
		changed = changed || last.Last != next.Last || !last.Created.Equal(next.Created)
		d.Positions[name] = next
	}
	maps.DeleteFunc(d.Resets, func(_ string, at time.Time) bool { return now.Sub(at) >= ResetReportedFor })
	if changed {
		if err := d.save(); err != nil {
			d.log.Warn("cannot save the queue positions", "error", err)
		}
	}
	return maps.Clone(d.Resets)
}

// maxLosses limits the recorded losses. The log has all of them.
const maxLosses = 100

// record durably adds the losses that are new.
func (d *resetDetector) record(losses []Loss) error {
	if len(losses) == 0 {
		return nil
	}
	d.Losses = d.recentLosses()
	for _, loss := range losses {
		d.log.Error("queue may have lost messages", "queue", loss.Queue, "reader", loss.Reader, "first", loss.First, "last", loss.Last)
		d.Losses = slices.DeleteFunc(d.Losses, func(known Loss) bool {
			known.Detected = loss.Detected
			return known == loss
		})
		d.Losses = append(d.Losses, loss)
	}
	d.Losses = d.Losses[max(len(d.Losses)-maxLosses, 0):]
	return d.save()
}

func (d *resetDetector) recentLosses() []Loss {
	return slices.DeleteFunc(slices.Clone(d.Losses), func(l Loss) bool { return time.Since(l.Detected) >= ResetReportedFor })
}

func (d *resetDetector) save() error {
	data, err := json.Marshal(d)
	if err != nil {
		return fmt.Errorf("encode %s: %w", d.path, err)
	}
	return durable.Replace(d.path, data)
}
