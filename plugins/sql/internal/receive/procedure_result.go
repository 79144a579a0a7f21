package receive

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// alertFor is how long an alert about a past event lasts.
const alertFor = 24 * time.Hour

// deliverResult submits a whole result. Rows that a rolled-back run has submitted belong to that run's
// message, and the others form a new one.
func (s *procedure) deliverResult(running context.Context, sets []database.Set, tx consumption) (found bool, err error) {
	var ids []uint64
	for _, set := range sets {
		for _, row := range set.Rows {
			ids = append(ids, uint64(s.p.digest(set.Columns, row, s.volatile))&(1<<48-1))
		}
	}
	if len(ids) == 0 || isNullDocument(sets) {
		return false, nil
	}
	var owners map[int]string
	if !tx.readOnly { // an export is never split
		owners = s.log.claim(ids, tx.id)
		if err := s.recoverResults(running, sets, owners); err != nil {
			return true, err
		}
	}
	r, err := s.wholeResult(selectRows(sets, func(i int) bool { return owners[i] == "" }))
	if err != nil || r == nil {
		return true, err
	}
	if !tx.readOnly {
		fresh := run{Name: r.Key, At: time.Now(), Fingerprint: r.Fingerprint}
		for i, id := range ids {
			if owners[i] == "" {
				fresh.Rows, fresh.Count = append(fresh.Rows, id), fresh.Count+1
			}
		}
		s.log.add(fresh, tx.id)
		if err := s.log.save(context.WithoutCancel(running)); err != nil {
			return true, err
		}
	}
	untouched, err := s.submitResult(running, *r)
	if untouched {
		s.log.remove(func(other run) bool { return other.Name == r.Key })
	} else {
		s.explained.Store(r.Key, true)
		s.nonce = rand.Text() // equal rows in a later result are another message
	}
	return true, err
}

// isNullDocument reports whether a result is a single NULL that stands for no rows, as from json_agg.
func isNullDocument(sets []database.Set) bool {
	var rows [][]database.Value
	for _, set := range sets {
		rows = append(rows, set.Rows...)
	}
	return len(rows) == 1 && len(rows[0]) == 1 && rows[0][0].Kind == database.Null
}

// recoverResults finishes the logged results. It removes the rows that need a new message from owners.
func (s *procedure) recoverResults(running context.Context, sets []database.Set, owners map[int]string) error {
	if err := s.log.save(context.WithoutCancel(running)); err != nil {
		return err
	}
	for _, earlier := range slices.Clone(s.log.Runs) {
		same := func(r run) bool { return r.Name == earlier.Name }
		returned := slices.ContainsFunc(s.log.Runs, func(r run) bool { return same(r) && r.current })
		if !earlier.current && (returned || earlier.reported) || !slices.ContainsFunc(s.log.Runs, same) {
			continue
		}
		delivered, err := s.recoverResult(running, earlier, selectRows(sets, func(i int) bool { return owners[i] == earlier.Name }))
		if err != nil {
			return err
		}
		for i, r := range s.log.Runs {
			s.log.Runs[i].reported = r.reported || same(r)
		}
		if delivered {
			if earlier.current {
				s.explained.Store(earlier.Name, true)
			}
			continue
		}
		s.log.remove(same)
		for i, name := range owners {
			if name == earlier.Name {
				delete(owners, i)
			}
		}
	}
	return nil
}

// recoverResult reports whether every port has an earlier result. sets holds its rows that have returned.
// Unless that is all of them, the request has no content, and only asks for the outcome.
func (s *procedure) recoverResult(running context.Context, earlier run, sets []database.Set) (delivered bool, err error) {
	it := sdk.Item{Key: earlier.Name, Context: map[string]string{nameProperty: earlier.Name}}
	if earlier.current && len(earlier.Rows) == earlier.Count {
		r, err := s.wholeResult(sets)
		if err != nil {
			return false, err
		}
		r.Key, r.Context, r.Fingerprint, r.Ambiguous = it.Key, it.Context, earlier.Fingerprint, s.isAmbiguous(it.Key)
		_, err = s.submitResult(running, *r)
		return err == nil, err
	}
	var wanted atomic.Bool
	r := s.request(it, body{})
	r.Ambiguous = earlier.current && s.isAmbiguous(it.Key)
	r.Fingerprint, r.Size, r.Open = earlier.Fingerprint, -1, func(context.Context) (*sdk.Content, error) {
		wanted.Store(true)
		return nil, sdk.Permanent(errors.New("its rows have changed since they were rolled back, and are delivered in a new message"))
	}
	switch answer := s.intake.Submit(context.WithoutCancel(running), r); {
	case answer.Outcome == sdk.Accepted:
		if !earlier.current || earlier.Count > maxLoggedRows { // its rows may only look new
			s.warnOfRepeat(unconfirmedResult, r.Key)
		}
		return true, nil
	case !wanted.Load() && answer.Outcome != sdk.Rejected:
		return false, answerError(r.Key, answer)
	case answer.Partial, answer.Outcome == sdk.Undecided:
		s.warnOfRepeat(unconfirmedResult, r.Key)
	}
	return false, nil
}

const unconfirmedResult = "ports may have %s, whose commit was not confirmed and whose rows did not all return unchanged; check the next message for duplicate rows"

func (s *procedure) warnOfRepeat(format, name string) {
	s.repeatedAt.Store(time.Now().Unix())
	s.warnings.set("duplicate", pastevent.Warning(time.Now(), fmt.Sprintf(format, name)))
}

// selectRows returns the rows that match, given their index in the whole result.
func selectRows(sets []database.Set, match func(i int) bool) []database.Set {
	selected, n := make([]database.Set, len(sets)), 0
	for i, set := range sets {
		selected[i].Columns = set.Columns
		for _, row := range set.Rows {
			if n++; match(n - 1) {
				selected[i].Rows = append(selected[i].Rows, row)
			}
		}
	}
	return selected
}

// wholeResult returns nil if there are no rows. With column, the content is that column of all rows, joined.
func (s *procedure) wholeResult(sets []database.Set) (_ *sdk.Request, err error) {
	var whole body
	rows := 0
	for _, set := range sets {
		if rows += len(set.Rows); s.p.Column == "" {
			continue
		}
		for _, row := range set.Rows {
			b, err := s.p.encodeRow(set, row)
			if err != nil {
				return nil, err
			}
			whole = body{b.contentType, append(whole.data, b.data...)}
		}
	}
	if rows == 0 {
		return nil, nil
	}
	if s.p.Column == "" {
		whole.contentType = s.p.Format.ContentType()
		if whole.data, err = s.p.Format.Encode(sets...); err != nil {
			return nil, err
		}
	}
	sum := sha256.Sum256(whole.data)
	name := fmt.Sprintf("result-%s-%x", s.nonce[:16], sum[:8])
	r := s.request(sdk.Item{Key: name, Context: map[string]string{nameProperty: name}}, whole)
	return &r, nil
}

// submitResult submits a whole result, and reports whether the attempt had no effect. Once a port may
// have it, it is resubmitted until its outcome is known or the location stops, because its rows could
// change after a rollback.
func (s *procedure) submitResult(running context.Context, r sdk.Request) (untouched bool, err error) {
	defer s.env.ReportError(nil)
	for undecided := false; ; undecided = true {
		answer := s.intake.Submit(context.WithoutCancel(running), r)
		err := answerError(r.Key, answer)
		if err == nil || answer.Outcome == sdk.Rejected || !undecided && !answer.Partial && answer.Outcome == sdk.Unavailable {
			return err != nil && !answer.Partial, err
		}
		s.env.ReportError(fmt.Errorf("%w; the procedure's transaction stays open and keeps its locks until every port has the message; check the send ports and suspended messages", err))
		if !pause.For(running, resubmitAfter) {
			return false, err
		}
	}
}
