package database

import (
	"context"
	"errors"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	mssql "github.com/microsoft/go-mssqldb"

	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestMarks(t *testing.T) {
	for _, c := range []struct {
		driver Driver
		err    error
		is     func(error) bool
	}{
		{Postgres, &connectError{&pgconn.PgError{Code: "53300"}}, sdk.IsThrottled},
		{Postgres, &connectError{&pgconn.PgError{Code: "28P01"}}, nettest.IsConnectFailed},
		{MySQL, &connectError{context.DeadlineExceeded}, nettest.IsConnectFailed},
		{MySQL, &mysql.MySQLError{Number: 1226}, sdk.IsThrottled},
		{SQLServer, mssql.Error{Number: 10928}, sdk.IsThrottled},
		{SQLServer, mssql.Error{Number: 33504}, sdk.IsPermanent},
		{Postgres, errors.Join(ErrInDoubt, pgconn.ErrConnClosed), sdk.IsUnanswered},
		{MySQL, errors.Join(ErrInDoubt, mysql.ErrInvalidConn), sdk.IsUnanswered},
	} {
		if err := (&DB{Connection: Connection{Driver: c.driver}}).Mark("write", c.err); !c.is(err) {
			t.Errorf("%s: %v has the wrong mark", c.driver, err)
		}
	}
}
