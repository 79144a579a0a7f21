package database

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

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

// isLoginRefused reports whether the server has refused a login without saying that it is busy or down.
// An error about one database or setting does not count, because a pause stops all of the account's endpoints.
func isLoginRefused(err error) bool {
	if isLimit(err) {
		return false
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return isPostgresRefusal(e)
	}
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return isMySQLRefusal(e)
	}
	e, ok := errors.AsType[mssql.Error](err)
	return ok && !slices.ContainsFunc(allErrors(e), isSQLServerOutage)
}

func isPostgresRefusal(e *pgconn.PgError) bool {
	switch {
	case e.Code == "08P01": // PgBouncer's code for every error
		return strings.Contains(e.Message, "authentication failed")
	case e.Routine == "ClientAuthentication": // pg_hba.conf has no entry for this database
		return false
	}
	return strings.HasPrefix(e.Code, "28")
}

func isMySQLRefusal(e *mysql.MySQLError) bool {
	switch e.Number {
	case 1037, 1041, 1053, 1135, 1159, 1161, 1317, 1927, 3032, 3168: // out of resources, timed out, stopping or offline
		return false
	case 1105, 2002, 2003, 2006, 2013, 9001, 9002: // a proxy cannot reach the server
		return false
	case 1193, 1229, 1238, 1298, 1621: // an invalid option
		return false
	}
	class := string(e.SQLState[:2])
	return class != "08" && class != "42" // the connection; the database or an option
}

func isSQLServerOutage(e mssql.Error) bool {
	switch e.Number {
	case 18456: // "Login failed" also follows the errors of an outage
		return false
	case 921, 922, 927, 942, 952, 954, 955, 4063, 4064, 4221: // the database is offline, recovering or a mirror
		return true
	case 701, 17142, 17187, 18401, 18451, 18461, 49918, 49919, 49920: // the server is busy, starting or in maintenance
		return true
	}
	return isLimit(e) || sqlServerClass(e) == Unavailable
}
