package send

import (
	"context"
	"database/sql"
	"fmt"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// job is a message and, once its transaction has committed, its results.
type job struct {
	message *sdk.Message
	// ports are the names under which the ID table records it.
	ports   []string
	results resultSets
	record  record
	// doneCh gets the outcome of a shared transaction.
	doneCh chan error
}

// writeAll writes messages in one transaction.
func (s *sink) writeAll(ctx context.Context, group []*job, limits *serverLimits) error {
	return s.db.Transact(ctx, func(ctx context.Context, tx *sql.Tx) error {
		for _, j := range group { // all IDs come first, so that PostgreSQL parses each statement once
			if !s.records(j.message) {
				continue
			}
			if err := s.ids.claim(ctx, tx, j.message.DeliveryID(), j.ports, s.firstOutcome(j.message)); err != nil {
				return err
			}
		}
		for _, j := range group {
			if err := s.write(ctx, tx, j, limits); err != nil {
				return err
			}
		}
		return nil
	})
}

// records reports whether the message goes into the ID table, which would give a repeated lookup its first answer.
func (s *sink) records(m *sdk.Message) bool { return s.ids != nil && !s.isLookup(m) }

// firstOutcome keeps the ID from counting as a delivery if a procedure commits it early.
func (s *sink) firstOutcome(m *sdk.Message) string {
	if s.callsProcedure || m.WantsResponse() {
		return outcomeStarted
	}
	return outcomeDone
}

// write runs a message's statements, after its ID has been claimed.
func (s *sink) write(ctx context.Context, tx *sql.Tx, j *job, limits *serverLimits) (err error) {
	if !s.records(j.message) {
		return s.writeUnrecorded(ctx, tx, j, limits)
	}
	if s.db.Connection.Driver == database.SQLServer { // its driver would refuse to run finish
		var ended bool
		if ended, err = s.executeWatched(ctx, tx, j, limits); ended && err != nil {
			err = endedError{err}
		}
	} else {
		err = s.execute(ctx, tx, j, limits)
	}
	if err == nil && s.firstOutcome(j.message) != outcomeDone {
		err = s.ids.finish(ctx, tx, j.message.DeliveryID(), j.ports, j.record)
	}
	if err != nil && s.callsProcedure {
		err = procedureError{err}
	}
	return err
}

// writeUnrecorded is write for a port without an ID table.
func (s *sink) writeUnrecorded(ctx context.Context, tx *sql.Tx, j *job, limits *serverLimits) error {
	if !s.callsProcedure {
		return s.execute(ctx, tx, j, limits)
	}
	ended, err := s.executeWatched(ctx, tx, j, limits)
	if err != nil && (ended || s.db.Classify(err) == database.Unavailable) {
		err = procedureError{err}
	}
	return err
}

// executeWatched is execute, and also reports whether the statement ended the transaction.
func (s *sink) executeWatched(ctx context.Context, tx *sql.Tx, j *job, limits *serverLimits) (ended bool, err error) {
	return s.db.DetectEnd(ctx, tx, func(ctx context.Context) error { return s.execute(ctx, tx, j, limits) })
}

// execute runs the statement for each row of a message.
func (s *sink) execute(ctx context.Context, tx *sql.Tx, j *job, limits *serverLimits) error {
	content, err := j.message.Body().Open()
	if err != nil {
		return fmt.Errorf("open the content: %w", err)
	}
	defer content.Close()
	j.results = resultSets{separate: s.format == database.FormatSets}
	j.record = record{outcome: outcomeDone}
	err = s.plan.eachRow(j.message, content, func(r boundRow) error {
		if err := limits.check(r.args); err != nil {
			return err
		}
		if err := s.runRow(ctx, tx, j, r, limits.needsRows); err != nil {
			return s.db.ExplainZone(s.plan.statement, r.args, err)
		}
		return s.db.CheckWarnings(ctx, tx, s.plan.statement, r.args)
	})
	if err == nil && j.message.WantsResponse() {
		j.record, err = j.results.encode(s.format)
	}
	return err
}

// runRow runs the statement once, and adds its result to the job's if the message needs a response.
func (s *sink) runRow(ctx context.Context, tx *sql.Tx, j *job, r boundRow, needsRows bool) error {
	m, results := j.message, &j.results
	switch {
	case needsRows && m.WantsResponse():
		return results.add(s.changeRows(ctx, tx, r.query, r.args, results))
	case needsRows && (s.plan.returning || s.db.Connection.Driver != database.Postgres):
		_, err := s.changeRows(ctx, tx, r.query, r.args, results)
		return err
	case m.IsLookup() && s.plan.ifNoRows != "ignore":
		return results.add(s.lookUp(ctx, tx, r.query, r.args))
	case m.WantsResponse():
		return results.add(s.db.Read(ctx, tx, r.query, r.args, maxResultBytes))
	}
	return database.Execute(ctx, tx, r.query, r.args, func(rows int64, err error) error {
		if err == nil && needsRows && rows == 0 {
			err = errNoRows
		}
		if s.countsRows {
			results.count(rows)
		}
		return inRow(r.number, err)
	})
}
