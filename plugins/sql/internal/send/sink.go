// Package send is the sending side of the sql adapter.
//
// A message is written in one transaction, which it may share. It first inserts the message ID into the ID table, and then
// runs the user's statement for each row. A repeat fails at the insert and changes nothing.
package send

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/singleflight"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// Sender returns the adapter's sending side.
func Sender() sdk.Sender { return sdk.Sends(open, sdk.Probes(), sdk.OnePart(), sdk.Responds()) }

type sink struct {
	db     *database.DB
	plan   *plan
	format database.Format
	warn   func(code, text string)
	// ids is nil with id_table: none.
	ids *idTable
	// port is the port's name. allNames adds its former names, sorted to avoid deadlocks.
	port     string
	allNames []string
	// callsProcedure means that the statement could end the transaction.
	callsProcedure bool
	// countsRows means that the driver reports the rows that the statement changes. That of SQL Server
	// includes triggers, and sees none under SET NOCOUNT ON.
	countsRows bool
	// sharing is nil without share_transactions.
	sharing *sharing
	// address is the database and the statement, for the history.
	address string

	// server is nil until the checks have passed, and again after the server was unavailable.
	server atomic.Pointer[serverLimits]
	// checking lets concurrent sends share those checks.
	checking singleflight.Group
}

var (
	_ sdk.Prober            = (*sink)(nil)
	_ sdk.ConnectionChecker = (*sink)(nil)
	_ sdk.Examiner          = (*sink)(nil)
)

func open(ctx context.Context, p Properties, env sdk.Env) (sdk.Sink, error) {
	plan, err := p.compile()
	if err != nil {
		return nil, err
	}
	s := &sink{plan: plan, format: p.Format, port: env.Endpoint, warn: env.WarnAbout}
	s.allNames = slices.Compact(slices.Sorted(slices.Values(append([]string{env.Endpoint}, env.FormerNames...))))
	s.callsProcedure = mayEndTransaction(p.Driver, plan.statement)
	if p.ShareTransactions {
		s.sharing = newSharing()
	}
	if s.db, err = database.Open(ctx, p.Connection, max(env.MaxInFlight, 1)); err != nil {
		return nil, err
	}
	s.countsRows = p.Driver != database.SQLServer && countable(outerWords(plan.statement))
	s.address = s.db.Connection.Target() + ", " + plan.describeStatement()
	s.db.WatchZone(func(text string) { env.WarnAbout("zone", text) }, plan.statement)
	if p.IDTable != noIDTable {
		if s.ids, err = newIDTable(s.db, p.IDTable); err != nil {
			return nil, errors.Join(err, s.db.Close())
		}
	}
	return s, nil
}

// Send implements [sdk.Sink].
func (s *sink) Send(ctx context.Context, m *sdk.Message) error {
	if len(m.Parts) > 1 && !s.isLookup(m) { // the result of a lookup gets the attachments
		return sdk.Permanent(fmt.Errorf("the message has %d parts, but an sql port writes only one; split it at the receive location", len(m.Parts)))
	}
	limits, err := s.ready(ctx)
	if err != nil {
		return err
	}
	ports := []string{s.port}
	if m.Attempted || m.Redelivered { // possibly under a former name
		ports = s.allNames
	}
	j := &job{message: m, ports: ports}
	write := func(group ...*job) error { return s.writeAll(ctx, group, limits) }
	if err = errAlone; s.sharing.accepts(m) {
		err = s.sharing.join(ctx, j, write)
	}
	if errors.Is(err, errAlone) {
		err = write(j)
	}
	if errors.Is(err, errRecorded) {
		return s.repeat(ctx, m, ports)
	}
	if err != nil {
		if doubt := s.partlyWritten(ctx, m, ports, err); doubt != nil {
			return doubt
		}
		if errors.Is(err, database.ErrAltered) && s.typesChanged(ctx) {
			return s.Send(ctx, m)
		}
		if s.dependsOnValues(ctx, err) {
			err = contentError{fmt.Errorf("write the message in %s: %w", s.db.Connection.Target(), err)}
		}
		return s.mark("write the message", s.explainRepeat(m, err))
	}
	m.ReportAnswer(s.address, j.results.answer())
	s.respond(m, j.record)
	return nil
}

// procedureError is a failure after a procedure may have committed on its own.
type procedureError struct{ error }

func (e procedureError) Unwrap() error { return e.error }

// endedError is a failure after a procedure has ended the transaction. It may have rolled back the
// message ID, and then committed a transaction of its own.
type endedError struct{ error }

func (e endedError) Unwrap() []error { return []error{e.error, database.ErrEnded} }

// partlyWritten returns an error if a failed transaction may have taken effect. That error wraps
// nothing and has no tag, because every tag promises that nothing was written.
func (s *sink) partlyWritten(ctx context.Context, m *sdk.Message, ports []string, cause error) error {
	if _, ok := errors.AsType[procedureError](cause); !ok {
		return nil
	}
	advice := "check its data"
	switch {
	case s.ids == nil:
	case errors.Is(cause, database.ErrEnded):
		// Its later statements committed one by one. Without the ID, a probe would report them absent.
		err := s.db.Transact(ctx, func(ctx context.Context, tx *sql.Tx) error {
			return s.ids.claim(ctx, tx, m.DeliveryID(), ports, outcomeStarted)
		})
		if err != nil && !errors.Is(err, errRecorded) {
			advice += fmt.Sprintf(" (it may be sent again, because recording its ID failed: %v)", err)
		}
	case s.ids.lacks(ctx, m.DeliveryID(), ports[0]):
		return nil
	}
	s.reset(cause)
	return s.db.InDoubt(cause, fmt.Errorf("message %s may be partly written in %s, because a procedure can end the transaction on its own: %v; %s", m.ID, s.db.Connection.Target(), cause, advice))
}

// repeat answers a send of a message that the ID table already has.
func (s *sink) repeat(ctx context.Context, m *sdk.Message, ports []string) error {
	r, err := s.ids.find(ctx, m.DeliveryID(), ports)
	if err != nil {
		return err
	}
	if r.outcome == outcomeStarted {
		// Not Permanent, which would promise that nothing was written.
		return fmt.Errorf("the procedure rolled back, or committed on its own and then failed or was interrupted, so message %s may be partly written in %s; "+
			"check its data, then discard the message, or delete its row from %s and resume it (the row has message_id %s)", m.ID, s.db.Connection.Target(), s.ids.name, m.DeliveryID())
	}
	m.ReportAnswer(s.address, s.ids.answer())
	s.respond(m, r)
	return nil
}

// errNotRecorded ends a probe's transaction with a rollback.
var errNotRecorded = errors.New("the message ID is not recorded")

// Probe implements [sdk.Prober]. A repeat would be harmless, but the runtime also relies on the
// answer before it uses a backup port. The probe therefore inserts the ID, and rolls back.
func (s *sink) Probe(ctx context.Context, m *sdk.Message) (sdk.Arrival, error) {
	if s.isLookup(m) {
		return sdk.Repeatable, nil
	}
	if s.ids == nil {
		return sdk.Unknown, nil
	}
	if _, err := s.ready(ctx); err != nil {
		return sdk.Unknown, err
	}
	err := s.db.Transact(ctx, func(ctx context.Context, tx *sql.Tx) error {
		if err := s.ids.claim(ctx, tx, m.DeliveryID(), s.allNames, outcomeStarted); err != nil {
			return err
		}
		return errNotRecorded
	})
	if errors.Is(err, errNotRecorded) {
		return sdk.Absent, nil
	}
	if !errors.Is(err, errRecorded) {
		return sdk.Unknown, s.mark("check for the message", err)
	}
	switch r, err := s.ids.find(ctx, m.DeliveryID(), s.allNames); {
	case err != nil, r.outcome == outcomeStarted:
		return sdk.Unknown, err
	case r.outcome == outcomeDone:
		m.ReportAnswer(s.address, s.ids.answer())
		return sdk.Arrived, nil
	}
	return sdk.Repeatable, nil // only a repeated send can return the stored response
}

// dependsOnValues reports whether SQLite's syntax error or unknown name came from a value, such as
// a JSON path or a search. SQLite finds all errors in the statement itself when it compiles it.
func (s *sink) dependsOnValues(ctx context.Context, err error) bool {
	_, ofTable := errors.AsType[tableError](err)
	return s.db.Connection.Driver == database.SQLite && !ofTable && s.db.Classify(err) == database.Invalid && s.db.Check(ctx, s.plan.statement) == nil
}

// mark tags an error for the runtime.
func (s *sink) mark(action string, err error) error {
	if _, ok := errors.AsType[contentError](err); ok {
		return sdk.Permanent(err)
	}
	class := s.db.Classify(err)
	s.reset(err)
	if _, ok := errors.AsType[tableError](err); ok && class != database.Locked && class != database.Deadlock && class != database.Unavailable {
		return sdk.Disconnected(fmt.Errorf("%s in %s: %w", action, s.db.Connection.Target(), err))
	}
	return s.db.Mark(action, err)
}

// reset makes the port reconnect and repeat its checks if err suggests a failover.
func (s *sink) reset(err error) {
	if s.db.ResetAfter(err) {
		s.server.Store(nil)
	}
}

// Close implements [sdk.Sink].
func (s *sink) Close() error { return s.db.Close() }
