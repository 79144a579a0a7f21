package database

import (
	"context"
	"database/sql/driver"
	"io"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	mssql "github.com/microsoft/go-mssqldb"
)

func TestLoginsPauseUnlessTheServerIsBusyOrDown(t *testing.T) {
	for name, c := range map[string]struct {
		err    error
		pauses bool
	}{
		"wrong password":        {mssql.Error{Number: 18456}, true},
		"wrong domain password": {mssql.Error{Number: 18452}, true},
		"logon trigger":         {mssql.Error{Number: 17892}, true},
		"offline database":      {mssql.Error{Number: 18456, All: []mssql.Error{{Number: 4060}, {Number: 18456}}}, false},
		"upgrading server":      {mssql.Error{Number: 18401}, false},
		"throttled":             {mssql.Error{Number: 10928}, false},
		"disabled role":         {&pgconn.PgError{Code: "28000"}, true},
		"pooler's refusal":      {&pgconn.PgError{Code: "08P01", Message: "SASL authentication failed"}, true},
		"full pooler":           {&pgconn.PgError{Code: "08P01", Message: "no more connections allowed"}, false},
		"starting server":       {&pgconn.PgError{Code: "57P03"}, false},
		"plugin's refusal":      {&mysql.MySQLError{Number: 1698}, true},
		"too many connections":  {&mysql.MySQLError{Number: 1040}, false},
		"mistyped database":     {&mysql.MySQLError{Number: 1049, SQLState: [5]byte([]byte("42000"))}, false},
		"lost connection":       {io.EOF, false},
	} {
		if got := isLoginRefused(c.err); got != c.pauses {
			t.Errorf("%s: pauses is %t, want %t", name, got, c.pauses)
		}
	}
}

type failingConnector struct {
	driver.Connector
	err error
}

func (c failingConnector) Connect(context.Context) (driver.Conn, error) { return nil, c.err }

func TestPartnersOutageDoesNotHideARefusedLogin(t *testing.T) {
	m := mirrorConnector{Connector: failingConnector{err: mssql.Error{Number: 18452}}, partner: failingConnector{err: io.EOF}}
	if _, err := m.Connect(t.Context()); !isLoginRefused(err) {
		t.Errorf("got %v, want a refused login", err)
	}
}
