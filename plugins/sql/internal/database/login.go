package database

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	mssql "github.com/microsoft/go-mssqldb"

	"github.com/fairlead-io/fairlead/sdk"
)

// LogIn calls connect, unless the account is waiting after a refused login.
func LogIn[T any](ctx context.Context, c Connection, connect func(context.Context) (T, error)) (T, error) {
	account := sdk.Account{
		Server: c.Address, User: c.User, Secret: c.Password,
		Method: fmt.Sprintln(c.Driver, c.Instance, c.TLS, c.ClientCertificate),
	}
	if c.Driver == SQLServer {
		account.Method += c.Database // a contained database has its own users
	}
	return sdk.LogIn(ctx, account, func(ctx context.Context) (T, error) {
		conn, err := connect(ctx)
		if isLoginRefused(err) {
			err = sdk.LoginRefused(err)
		}
		return conn, err
	})
}

// isLoginRefused reports whether the password is wrong or expired, or the account is locked.
func isLoginRefused(err error) bool {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		// LDAP and PAM refusals share their code with a missing pg_hba.conf entry, but not their routine.
		return e.Code == "28P01" || e.Routine == "auth_failed"
	}
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return slices.Contains([]uint16{1045, 1862, 3118, 3955, 4151}, e.Number)
	}
	e, _ := errors.AsType[mssql.Error](err)
	has := func(numbers ...int32) bool {
		return slices.ContainsFunc(allErrors(e), func(e mssql.Error) bool { return slices.Contains(numbers, e.Number) })
	}
	databaseIsOffline := has(4060, 4063, 4064) // 18456 follows these too
	return has(18456, 18470, 18486, 18487, 18488) && !databaseIsOffline
}
