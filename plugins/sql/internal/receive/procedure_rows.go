package receive

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// repeatAlertAfter is how many consecutive repeats raise an alert.
const repeatAlertAfter = 5

// clockTick is long enough for a time in whole seconds to change.
var clockTick = 1100 * time.Millisecond

// errUnstable means that a row differs from the delivered one, and that only another run can tell an
// edit from a value that changes on every run.
var errUnstable = errors.New("was already delivered with other content, and is delivered again once it stops changing; if a column changes on every run, as the current time does, set version to the other columns")

// sighting describes the consecutive runs that have returned a row with the same content.
type sighting struct {
	fingerprint string
	since       time.Time
	commits     int
}

// deliverRows submits each row of a result as a message.
func (s *procedure) deliverRows(ctx context.Context, sets []database.Set, tx consumption) (found, onlyRepeats bool, err error) {
	rows, err := s.rowRequests(sets)
	if err != nil {
		return false, false, err
	}
	onlyRepeats = s.markUnconsumed(rows, tx)
	s.logRows(rows, tx.id)
	if err := s.log.save(ctx); err != nil {
		return false, false, err
	}
	s.noteSightings(rows)
	return len(rows) > 0, onlyRepeats, s.submit(ctx, rows)
}

// rowRequest is the request for one row.
type rowRequest struct {
	sdk.Request
	// name is the row's item key, and digest the fingerprint that covers its properties and ignores
	// volatile columns.
	name, digest string
	unconsumed   bool // see markUnconsumed
}

// rowRequests turns a result into messages. With an error, it still returns those of the good rows.
func (s *procedure) rowRequests(sets []database.Set) (rows []rowRequest, first error) {
	seen := map[string]bool{}
	for _, set := range sets {
		for _, row := range set.Rows {
			r, err := s.rowRequest(set, row)
			if err == nil && seen[r.Key] {
				err = fmt.Errorf("several rows have the key %s; add a unique column to key", r.Key)
			}
			if err == nil {
				seen[r.Key], rows = true, append(rows, r)
			} else if first == nil {
				first = err
			}
		}
	}
	return rows, first
}

func (s *procedure) rowRequest(set database.Set, row []database.Value) (rowRequest, error) {
	columns := s.p.listedColumns()
	values, err := pick(set, row, columns...)
	if err != nil {
		return rowRequest{}, err
	}
	it := s.p.item(s.statement.Table, columns, values)
	b, err := s.p.encodeRow(set, row)
	if err != nil {
		return rowRequest{}, fmt.Errorf("row %s: %w", it.Key, err)
	}
	return rowRequest{Request: s.request(it, b), name: it.Key, digest: fmt.Sprintf("%x", s.p.digest(set.Columns, row, s.volatile))}, nil
}

// logRows gives the requests their final keys.
func (s *procedure) logRows(rows []rowRequest, transaction string) {
	ids := make([]uint64, len(rows))
	for i, r := range rows {
		ids[i] = hashName(r.name)
	}
	suffixes, fresh := s.log.claim(ids, transaction), run{Name: s.log.Suffix, At: time.Now()}
	for i := range rows {
		suffix, known := suffixes[i]
		if !known && rows[i].unconsumed {
			suffix = *s.log.Unconsumed
		} else if !known {
			suffix, fresh.Rows = fresh.Name, append(fresh.Rows, ids[i])
		}
		// With a plain key, an earlier release may have submitted the row.
		if rows[i].Key += suffix; suffix != "" || s.p.isVersioned() {
			rows[i].Fingerprint = []byte(rows[i].digest)
		}
		if !known && suffix != "" {
			s.explained.Store(rows[i].Key, true)
		}
		rows[i].Ambiguous = !rows[i].unconsumed && s.isAmbiguous(rows[i].Key)
	}
	if len(fresh.Rows) > 0 || fresh.Name == "" { // the first commit ends the use of plain keys
		s.log.add(fresh, transaction)
	}
}

// noteSightings also reports a procedure whose rows are queued again after every run.
func (s *procedure) noteSightings(rows []rowRequest) {
	sightings, warning := make(map[string]sighting, len(rows)), ""
	for _, r := range rows {
		seen := s.sightings[r.name]
		if seen.fingerprint != r.digest {
			seen = sighting{fingerprint: r.digest, since: time.Now()}
		} else if s.lastCommitted {
			seen.commits++
		}
		if sightings[r.name] = seen; !r.unconsumed && seen.commits >= repeatAlertAfter && warning == "" {
			warning = fmt.Sprintf("every run of procedure returns row %s, which is delivered each time; make the procedure consume its rows, or use query", r.name)
		}
	}
	s.sightings, s.lastCommitted = sightings, false
	s.warnings.set("repeats", warning)
}

// submit returns nil once the runtime has accepted every row. It stops at the first failure.
func (s *procedure) submit(ctx context.Context, rows []rowRequest) error {
	group, failed := errgroup.WithContext(ctx)
	if group.SetLimit(max(s.env.MaxInFlight, 1)); s.env.Ordered {
		group.SetLimit(1)
	}
	var unstable atomic.Pointer[error]
	returned := time.Now()
	for _, r := range rows {
		group.Go(func() error {
			if err := failed.Err(); err != nil {
				return err
			}
			err := s.submitRow(ctx, r, returned)
			if err == nil && r.Ambiguous {
				s.explained.Store(r.Key, true)
			}
			if errors.Is(err, errUnstable) && !s.env.Ordered { // the other rows need not wait
				unstable.CompareAndSwap(nil, &err)
				return nil
			}
			return err
		})
	}
	if err := group.Wait(); err != nil || unstable.Load() == nil {
		return err
	}
	return *unstable.Load()
}

func (s *procedure) submitRow(ctx context.Context, r rowRequest, returned time.Time) error {
	answer := s.intake.Submit(ctx, r.Request)
	if answer.Outcome != sdk.Conflict {
		return answerError(r.name, answer)
	}
	if returned.Sub(s.sightings[r.name].since) < clockTick {
		return fmt.Errorf("row %s %w", r.name, errUnstable)
	}
	if !s.p.isVersioned() {
		s.warnOfRepeat("row %s changed after a rollback, and is delivered again; set version to the columns that show an edit", r.name)
	}
	r.Key, r.Fingerprint = r.Key+"#"+r.digest, []byte(r.digest)
	return answerError(r.name, s.intake.Submit(ctx, r.Request))
}
