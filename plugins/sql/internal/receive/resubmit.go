package receive

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// resubmitAfter is the pause before a request is submitted again.
var resubmitAfter = time.Second

// pause reports whether the location is still running after resubmitAfter.
func pause(running context.Context) bool {
	select {
	case <-time.After(resubmitAfter):
		return true
	case <-running.Done():
		return false
	}
}

// submitResult submits a whole result. Once a port may have it, a rollback would duplicate its rows
// under another key, so it is resubmitted until its outcome is known or the location stops.
func (s *procedure) submitResult(running context.Context, r sdk.Request) error {
	defer s.env.ReportError(nil)
	for undecided := false; ; undecided = true {
		answer := s.intake.Submit(context.WithoutCancel(running), r)
		err := answerError(r, answer)
		if err == nil || answer.Outcome == sdk.Rejected || !undecided && answer.Outcome == sdk.Unavailable {
			return err
		}
		s.env.ReportError(fmt.Errorf("%w; the procedure's transaction stays open and keeps its locks until every port has the message; check the send ports and suspended messages", err))
		if !pause(running) {
			return s.warnOfDuplicates(r, err)
		}
	}
}

// warnOfDuplicates reports a rollback after a possible delivery. It also logs it, because the
// location may be stopping, and its next poll clears the error.
func (s *procedure) warnOfDuplicates(r sdk.Request, cause error) error {
	err := fmt.Errorf("%w; ports may have %s although its rows may still be in the database, so check for duplicates", cause, r.Key)
	s.env.Log.Error("the rows of a result may be delivered twice", "error", err)
	return err
}

// halt stops polling after the procedure has ended its own transaction. The rows that it returned
// may now exist only in memory, and each further run would put more at risk.
func (s *procedure) halt(sets []database.Set, runErr error) {
	var err error
	if s.stranded, err = s.requests(sets); runErr != nil {
		err = runErr
	}
	s.halted = fmt.Errorf("polling has stopped, because the procedure commits or rolls back on its own in %s, which can lose rows; "+
		"remove its transaction statements, and restart the host", s.p.Target())
	if err != nil {
		s.halted = fmt.Errorf("%w; its last run also failed, so check for consumed rows that were not delivered: %w", s.halted, err)
	}
	s.env.Log.Error("procedure ended its transaction", "error", s.halted)
}

// deliverStranded submits the stranded rows until all are accepted or the location stops.
func (s *procedure) deliverStranded(running context.Context) {
	for len(s.stranded) > 0 {
		var failed error
		s.stranded = slices.DeleteFunc(s.stranded, func(r sdk.Request) bool {
			if failed != nil && s.env.Ordered {
				return false
			}
			err := answerError(r, s.intake.Submit(context.WithoutCancel(running), r))
			if failed == nil {
				failed = err
			}
			return err == nil
		})
		if failed != nil {
			s.env.ReportError(fmt.Errorf("do not restart yet: %d rows exist only in memory and are being retried (%w); %w", len(s.stranded), failed, s.halted))
			if !pause(running) {
				return
			}
		}
	}
	s.env.ReportError(s.halted)
}
