package database

import (
	"context"
	"database/sql"
	"errors"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"
)

// A pipeline sends at most this much in one round trip.
const (
	pipelineStatements = 512
	pipelineBytes      = 1 << 20
)

// pipeline holds the statements of a PostgreSQL transaction until their results are needed.
//
// It never holds COMMIT. A whole transaction that the network has delayed could arrive after a probe
// has found its message absent, or after the lease has ended.
type pipeline struct {
	// active means that the transaction's connection supports the pipeline.
	active  bool
	waiting []heldStatement
	bytes   int
	// failure is the first error of a held statement.
	failure error
}

type heldStatement struct {
	query  string
	values [][]byte
	check  ResultCheck
}

// ResultCheck gets the outcome of a statement, and returns the error that fails the transaction.
type ResultCheck func(rowsAffected int64, err error) error

type pipelineKey struct{}

func pipelineOf(ctx context.Context) *pipeline {
	p, _ := ctx.Value(pipelineKey{}).(*pipeline)
	return p
}

// Execute runs a statement within [DB.Transact], possibly later and together with the next ones.
// check runs before the commit, and the first error of any check is the transaction's.
func Execute(ctx context.Context, tx *sql.Tx, query string, args []any, check ResultCheck) error {
	p := pipelineOf(ctx)
	if values, ok := asText(args); ok && p.active {
		p.hold(heldStatement{query, values, check})
		if len(p.waiting) < pipelineStatements && p.bytes < pipelineBytes {
			return nil
		}
		return p.flush(ctx, tx)
	}
	if err := p.flush(ctx, tx); err != nil {
		return err
	}
	result, err := tx.ExecContext(ctx, query, args...)
	if err != nil {
		return check(0, err)
	}
	return check(result.RowsAffected())
}

// asText returns the arguments as PostgreSQL's text, unless that depends on their columns.
func asText(args []any) (values [][]byte, ok bool) {
	values = make([][]byte, len(args))
	for i, arg := range args {
		switch v := arg.(type) {
		case nil:
		case string:
			values[i] = append([]byte{}, v...) // nil would be NULL
		case int64:
			values[i] = strconv.AppendInt(nil, v, 10)
		default:
			return nil, false
		}
	}
	return values, true
}

func (p *pipeline) hold(s heldStatement) {
	p.waiting = append(p.waiting, s)
	for _, value := range s.values {
		p.bytes += len(value)
	}
}

// flush sends the held statements. It goes through tx, which locks the connection.
func (p *pipeline) flush(ctx context.Context, tx *sql.Tx) error {
	if p.failure != nil || len(p.waiting) == 0 {
		return p.failure
	}
	_, err := tx.ExecContext(ctx, "")
	return err
}

// send sends the held statements, and returns the first failure so far. p may be nil.
func (p *pipeline) send(ctx context.Context, conn *pgconn.PgConn) error {
	if p == nil {
		return nil
	}
	if p.failure == nil && len(p.waiting) > 0 {
		p.failure = runTogether(ctx, conn, p.waiting)
	}
	p.waiting, p.bytes = nil, 0
	return p.failure
}

// runTogether parses a repeated statement once. It stays unnamed, which poolers need.
func runTogether(ctx context.Context, conn *pgconn.PgConn, all []heldStatement) error {
	line := conn.StartPipeline(ctx)
	for i, s := range all {
		if i == 0 || s.query != all[i-1].query {
			line.SendPrepare("", s.query, nil)
		}
		line.SendQueryPrepared("", s.values, nil, nil)
	}
	err := line.Sync()
	for i := 0; err == nil && i < len(all); i++ {
		var rows int64
		rows, err = nextCount(line)
		// The server buffers its answers, so a timeout or a lost connection may belong to a later statement.
		_, reported := errors.AsType[*pgconn.PgError](err)
		if check := all[i].check; check != nil && (err == nil || reported) {
			err = check(rows, err)
		}
	}
	if closed := line.Close(); err == nil {
		return closed
	}
	return err
}

// nextCount returns the number of rows that the next statement has affected.
func nextCount(line *pgconn.Pipeline) (int64, error) {
	result, err := line.GetResults()
	if _, parsed := result.(*pgconn.StatementDescription); parsed && err == nil {
		result, err = line.GetResults()
	}
	if err != nil {
		return 0, err
	}
	reader, ok := result.(*pgconn.ResultReader)
	if !ok {
		return 0, errors.New("the server sent no result for a statement")
	}
	tag, err := reader.Close()
	return tag.RowsAffected(), err
}
