package database

import (
	"context"
	"database/sql/driver"
	"errors"
	"math"
	"net/url"
	"strconv"
	"time"

	"github.com/go-sql-driver/mysql"
)

var mySQL = dialect{
	connector: connectMySQL,
	syntax:    syntax{quotes: "'\"`", mysql: true},
	kinds: map[string]Kind{
		"DECIMAL": Decimal, "JSON": JSON, "DATE": Date, "DATETIME": Timestamp, "TIMESTAMP": Instant,
		"UNSIGNED BIGINT": Integer, "BIT": Binary, "BINARY": Binary, "VARBINARY": Binary, "GEOMETRY": Binary,
		"TINYBLOB": Binary, "BLOB": Binary, "MEDIUMBLOB": Binary, "LONGBLOB": Binary,
	},
	classify: classifyMySQL,
	version:  "SELECT VERSION()",
}

func connectMySQL(ctx context.Context, c Connection) (driver.Connector, error) {
	servers, err := c.servers()
	if err != nil {
		return nil, err
	}
	seconds := func(d time.Duration) []string { return []string{strconv.Itoa(int(math.Ceil(d.Seconds())))} }
	query := url.Values{
		"innodb_lock_wait_timeout": seconds(c.LockTimeout.D()),
		"lock_wait_timeout":        seconds(c.LockTimeout.D()),
		// Unlike MariaDB, MySQL has no timeout that applies only inside a transaction.
		"wait_timeout": seconds(c.IdleTransactionTimeout.D()),
		"time_zone":    {"'+00:00'"},
		// Without strict mode, the server silently truncates values.
		"sql_mode": {"CONCAT(@@sql_mode, ',STRICT_ALL_TABLES')"},
	}
	for name, value := range c.Options {
		query.Set(name, value)
	}
	cfg, err := mysql.ParseDSN("/?" + query.Encode())
	if err != nil {
		return nil, err
	}
	cfg.Net, cfg.Addr, cfg.DBName = "tcp", servers[0].withPort("3306"), c.Database
	cfg.User, cfg.Passwd, cfg.Timeout = c.User, c.Password.Reveal(), c.Timeout.D()
	// The driver's other calls follow their context, but COMMIT and ROLLBACK have none.
	cfg.ReadTimeout, cfg.WriteTimeout = c.Timeout.D()+time.Second, c.Timeout.D()+time.Second
	cfg.ClientFoundRows = true // otherwise an UPDATE to the same value counts no row
	cfg.ParseTime, cfg.InterpolateParams = false, false
	cfg.DialFunc = c.dialer(ctx, nil)
	cfg.Logger = &mysql.NopLogger{}
	if cfg.TLS, err = c.tlsConfig(ctx, servers[0].host); err != nil {
		return nil, err
	}
	return mysql.NewConnector(cfg)
}

func classifyMySQL(err error) (Class, bool) {
	e, ok := errors.AsType[*mysql.MySQLError](err)
	if !ok {
		return Unavailable, errors.Is(err, mysql.ErrInvalidConn)
	}
	switch e.Number {
	case 1213, 1020:
		return Deadlock, true
	case 1205:
		return Locked, true
	case 1062, 1586:
		return Duplicate, true
	case 1265, 1364, 1366, 3819: // truncation, no default, wrong encoding, CHECK
		return Rejected, true
	case 1118, 1139, 1153, 1172, 1242, 1369, 3143, 3149: // row size, regexp, packet size, too many rows, CHECK OPTION, JSON path
		return Rejected, true
	case 1644: // SIGNAL, with any SQLSTATE
		if string(e.SQLState[:2]) == "21" || string(e.SQLState[:2]) == "42" {
			return Rejected, true
		}
	case 1021, 1114, 1290, 1792, 1836, 1927, 4031: // full, read-only, killed, idle
		return Unavailable, true
	}
	if e.Number >= 3685 && e.Number <= 3700 { // an invalid or too complex regexp on MySQL 8
		return Rejected, true
	}
	switch string(e.SQLState[:2]) {
	case "08", "28":
		return Unavailable, true
	case "22", "23", "45":
		return Rejected, true
	case "21", "42":
		return Invalid, true
	}
	return Unknown, true
}
