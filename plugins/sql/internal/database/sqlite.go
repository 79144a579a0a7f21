package database

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ncruces/go-sqlite3"
	sqlitedriver "github.com/ncruces/go-sqlite3/driver"
)

var sqlite = dialect{
	connector: connectSQLite,
	syntax:    syntax{quotes: "'\"`["},
	classify:  classifySQLite,
	version:   "SELECT 'SQLite ' || sqlite_version()",
}

func connectSQLite(_ context.Context, c Connection) (driver.Connector, error) {
	query := url.Values{
		"mode":    {"rw"}, // a mistyped path must not create a database
		"_txlock": {"immediate"},
		// No stored text matches this layout, so the driver returns times exactly as they are stored.
		"_timefmt": {"unparsed"},
		// Deleting the rollback journal commits a transaction, and only "extra" syncs that.
		"_pragma": {fmt.Sprintf("busy_timeout(%d)", c.LockTimeout.D().Milliseconds()), "foreign_keys(1)", "synchronous(extra)"},
	}
	for _, name := range slices.Sorted(maps.Keys(c.Options)) {
		query.Add("_pragma", fmt.Sprintf("%s(%s)", name, c.Options[name]))
	}
	path := strings.NewReplacer("%", "%25", "?", "%3f", "#", "%23").Replace(filepath.ToSlash(filepath.Clean(c.Database)))
	if strings.HasPrefix(path, "//") { // a UNC path
		path = "//" + path
	}
	connector, err := (&sqlitedriver.SQLite{}).OpenConnector("file:" + path + "?" + query.Encode())
	return &fileConnector{Connector: connector, path: filepath.Clean(c.Database)}, err
}

func classifySQLite(err error) (Class, bool) {
	is := func(codes ...error) bool {
		return slices.ContainsFunc(codes, func(code error) bool { return errors.Is(err, code) })
	}
	switch {
	case is(sqlite3.BUSY, sqlite3.LOCKED):
		return Locked, true
	case is(sqlite3.CONSTRAINT_PRIMARYKEY, sqlite3.CONSTRAINT_UNIQUE):
		return Duplicate, true
	case is(sqlite3.CONSTRAINT, sqlite3.MISMATCH, sqlite3.TOOBIG):
		return Rejected, true
	case is(errReplaced, sqlite3.CANTOPEN, sqlite3.FULL, sqlite3.IOERR, sqlite3.READONLY, sqlite3.CORRUPT, sqlite3.NOTADB):
		return Unavailable, true
	case is(sqlite3.ERROR):
		// SQLite uses one code for errors in the statement and in its values.
		for _, text := range []string{"no such ", "syntax error", "has no column", "values for", "values were supplied"} {
			if strings.Contains(err.Error(), text) {
				return Invalid, true
			}
		}
		return Rejected, true
	}
	return Unknown, false
}
