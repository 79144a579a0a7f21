package receive

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// These keep a runLog within the size of a checkpoint.
const (
	maxLoggedRows  = 25_000
	maxLoggedRuns  = 200
	maxSampledRows = 2000
)

// runLog is a procedure's checkpoint. It holds the rows that were submitted but whose commit is not
// confirmed, and is saved before they are submitted. Such a row comes again under the request key that
// it had, which the runtime recognizes. Any other row gets a new key.
type runLog struct {
	// Suffix ends the keys of new rows, and changes with each commit. It is empty until the first one, as
	// it always was in earlier releases.
	Suffix string `json:"suffix,omitempty"`
	Runs   []run  `json:"runs,omitempty"`
	// LastRows is a sorted sample of the rows that the latest run has committed, with the suffix LastSuffix.
	LastRows   []uint64 `json:"last_rows,omitempty"`
	LastSuffix string   `json:"last_suffix,omitempty"`
	// Unconsumed is set while the procedure returns rows without consuming them. It is their suffix, which
	// commits do not change.
	Unconsumed *string `json:"unconsumed,omitempty"`

	env sdk.Env
	// unsaved means that the checkpoint in the ledger is outdated.
	loaded, unsaved bool
}

// run is a group of rows that were submitted together.
type run struct {
	// Name is the suffix of the rows' keys, or the key of a whole result.
	Name string    `json:"name"`
	At   time.Time `json:"at"`
	// Rows holds a hash of each row's key or, for a whole result, of its content.
	Rows []uint64 `json:"rows,omitempty"`
	// Count and Fingerprint describe a whole result as it was submitted.
	Count       int    `json:"count,omitempty"`
	Fingerprint []byte `json:"fingerprint,omitempty"`
	// Transaction is the last one that consumed the rows, until its outcome is known.
	Transaction string `json:"transaction,omitempty"`

	// current means that the open transaction has consumed the rows.
	current bool
	// seen is when the rows were last returned, or the log was loaded.
	seen     time.Time
	reported bool // see recoverResults
}

// begin loads the log, and removes the runs that have committed after all.
func (l *runLog) begin(ctx context.Context, db *database.DB) (err error) {
	if !l.loaded {
		if _, err = loadCheckpoint(ctx, l.env, l); err != nil {
			return fmt.Errorf("load the procedure's unconfirmed rows: %w", err)
		}
		l.loaded = true
	}
	committed := map[string]bool{}
	for i := range l.Runs {
		r := &l.Runs[i]
		if r.current = false; r.seen.IsZero() {
			r.seen = time.Now()
		}
		if r.Transaction == "" {
			continue
		}
		done, final, err := db.Committed(ctx, r.Transaction)
		switch {
		case err != nil:
			return db.Mark("check an earlier run of procedure", err)
		case done:
			committed[r.Transaction] = true
		case final:
			r.Transaction = ""
		}
	}
	l.noteCommitted(func(r run) bool { return committed[r.Transaction] })
	l.remove(func(r run) bool { return committed[r.Transaction] || time.Since(r.At) > rememberKeys })
	return nil
}

// remove forgets runs, so that their rows are new messages if they come again.
func (l *runLog) remove(match func(run) bool) {
	if slices.ContainsFunc(l.Runs, match) {
		l.Runs, l.Suffix, l.unsaved = slices.DeleteFunc(l.Runs, match), "@"+rand.Text()[:12], true
	}
}

// claim marks the logged rows among those of a result as current. It returns the name of each one's
// run, by its index in the result.
func (l *runLog) claim(rows []uint64, transaction string) map[int]string {
	places, names := map[uint64][]int{}, map[int]string{}
	for i, id := range rows {
		places[id] = append(places[id], i)
	}
	earlier := l.Runs
	l.Runs = nil
	for _, r := range earlier {
		returned, others := r, r
		returned.Rows, others.Rows = nil, nil
		for _, id := range r.Rows {
			if at := places[id]; len(at) > 0 {
				names[at[0]], places[id], returned.Rows = r.Name, at[1:], append(returned.Rows, id)
			} else {
				others.Rows = append(others.Rows, id)
			}
		}
		if len(returned.Rows) > 0 {
			l.add(returned, transaction)
		}
		if len(others.Rows) > 0 {
			l.Runs = append(l.Runs, others)
		}
	}
	return names
}

// add logs rows that the open transaction has consumed.
func (l *runLog) add(r run, transaction string) {
	l.unsaved = true
	if i := slices.IndexFunc(l.Runs, func(other run) bool { return other.current && other.Name == r.Name }); i >= 0 {
		l.Runs[i].Rows = append(l.Runs[i].Rows, r.Rows...)
		return
	}
	r.current, r.seen, r.Transaction = true, time.Now(), transaction
	l.Runs = append(l.Runs, r)
}

// committed records a confirmed commit. An empty result also shows that the other logged rows are gone,
// once no former owner can still hide them with its locks.
func (l *runLog) committed(empty bool, locksLast time.Duration) {
	l.LastRows = nil
	l.noteCommitted(func(r run) bool { return r.current })
	l.remove(func(r run) bool { return r.current || empty && time.Since(r.seen) >= locksLast })
}

// save stores the log if it has changed. Beyond the limits it omits the oldest rows, which are then
// recognized only until the next commit.
func (l *runLog) save(ctx context.Context) error {
	if !l.unsaved {
		return nil
	}
	l.Runs = l.Runs[max(len(l.Runs)-maxLoggedRuns, 0):]
	saved, room := *l, maxLoggedRows
	saved.Runs = slices.Clone(l.Runs)
	for i, r := range slices.Backward(saved.Runs) {
		saved.Runs[i].Rows = r.Rows[:min(len(r.Rows), room)]
		room -= len(saved.Runs[i].Rows)
	}
	if err := saveCheckpoint(ctx, l.env, saved, ""); err != nil {
		return fmt.Errorf("save the procedure's unconfirmed rows: %w", err)
	}
	l.unsaved = false
	return nil
}
