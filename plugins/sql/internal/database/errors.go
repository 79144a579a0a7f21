package database

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	mssql "github.com/microsoft/go-mssqldb"

	"github.com/fairlead-io/fairlead/internal/lib/neterr"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Class says what an error means for the caller.
type Class int

// Error classes.
const (
	// Unknown errors are retried according to the endpoint's policy.
	Unknown Class = iota
	// Unavailable: no connection, a failed login, a server that is full, read-only or shutting down.
	Unavailable
	// Deadlock: the server rolled back the transaction in favor of another.
	Deadlock
	// Locked: a lock was not granted within lock_timeout, or no connection became free.
	Locked
	// Duplicate: a unique constraint was violated.
	Duplicate
	// Rejected: another constraint was violated, a value does not fit, or a procedure raised an error.
	Rejected
	// Invalid: the statement fails for every row, such as for a missing table or privilege.
	Invalid
)

// connectError is an error that occurred before any statement was sent.
type connectError struct{ err error }

func (e *connectError) Error() string {
	text := "connect: " + e.err.Error() + netconf.Hint(e.err)
	if strings.Contains(text, "TLS Handshake failed: tls: failed to verify") { // SQL Server's driver does not wrap it
		text += "; if SQL Server has no certificate installed, it generates one at each start: install one, or set insecure_skip_verify"
	}
	return text
}

func (e *connectError) Unwrap() error { return e.err }

// Classify returns the class of an error from this database.
func (db *DB) Classify(err error) Class {
	if _, ok := errors.AsType[*connectError](err); ok {
		return Unavailable
	}
	if errors.Is(err, errPoolBusy) || errors.Is(err, errSerialized) {
		return Locked
	}
	if errors.Is(err, ErrAltered) {
		return Rejected
	}
	if class, ok := dialects[db.Connection.Driver].classify(err); ok {
		return class
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return Unknown // possibly one slow statement
	}
	if _, ok := errors.AsType[net.Error](err); ok {
		return Unavailable
	}
	for _, lost := range []error{driver.ErrBadConn, sql.ErrConnDone, io.EOF, io.ErrUnexpectedEOF, net.ErrClosed} {
		if errors.Is(err, lost) {
			return Unavailable
		}
	}
	return Unknown
}

// Mark adds the action and the database to an error, and tags it for the runtime. A commit that
// is in doubt stays untagged, because every tag promises that nothing was written.
func (db *DB) Mark(action string, err error) error {
	if err == nil {
		return nil
	}
	class := db.Classify(err)
	_, connecting := errors.AsType[*connectError](err)
	err = fmt.Errorf("%s in %s: %w", action, db.Connection.Target(), explain(err))
	switch {
	case errors.Is(err, ErrInDoubt):
		return db.InDoubt(err, err)
	case isLimit(err):
		return sdk.Throttled(err, 0)
	case errors.Is(err, neterr.ErrRefused):
		return sdk.Unreached(err)
	case connecting:
		return sdk.ConnectFailed(err)
	case class == Unavailable, class == Invalid:
		return sdk.Disconnected(err)
	case class == Deadlock, class == Locked:
		return sdk.Busy(err)
	case hasWrongXMLEncoding(err):
		return sdk.Permanent(fmt.Errorf("%w; declare the parameter as xml under the port's types", err))
	case class == Duplicate, class == Rejected:
		return sdk.Permanent(err)
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w; check the server's load and indexes, or increase timeout (%s)", err, db.Connection.Timeout.D())
	}
	return err
}

// InDoubt returns the untagged error err, marked as unanswered if its cause is a timeout or a lost
// connection.
func (db *DB) InDoubt(cause, err error) error {
	if db.Classify(cause) == Unavailable || sdk.IsUnanswered(cause) {
		return sdk.Unanswered(err)
	}
	return err
}

// hasWrongXMLEncoding reports whether SQL Server rejected text because it declares an encoding.
func hasWrongXMLEncoding(err error) bool {
	e, _ := errors.AsType[mssql.Error](err)
	return slices.ContainsFunc(allErrors(e), func(e mssql.Error) bool { return e.Number == 9401 || e.Number == 9402 })
}

// isLimit reports whether the server or the account has reached a limit on connections or requests.
func isLimit(err error) bool {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code == "53300"
	}
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return slices.Contains([]uint16{1040, 1203, 1226, 1461}, e.Number)
	}
	e, _ := errors.AsType[mssql.Error](err)
	return slices.Contains([]int32{10928, 10929, 17809, 40501}, e.Number)
}
