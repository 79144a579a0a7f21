package database

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"

	mssql "github.com/microsoft/go-mssqldb"
	"github.com/microsoft/go-mssqldb/msdsn"
)

var sqlServer = dialect{
	connector: func(ctx context.Context, c Connection) (driver.Connector, error) {
		cfg, err := sqlServerConfig(ctx, c)
		if err != nil {
			return nil, err
		}
		return withPartner(ctx, c, cfg, func(connector *mssql.Connector) {
			// Resetting a pooled connection keeps its last transaction's isolation level.
			connector.SessionInitSQL = fmt.Sprintf("SET XACT_ABORT ON; SET LOCK_TIMEOUT %d; SET TRANSACTION ISOLATION LEVEL READ COMMITTED", c.LockTimeout.D().Milliseconds())
		})
	},
	syntax: syntax{placeholder: "@p%d", quotes: `'"[`, nestedComments: true},
	kinds: map[string]Kind{
		"DECIMAL": Decimal, "MONEY": Decimal, "SMALLMONEY": Decimal, "REAL": real32, "UNIQUEIDENTIFIER": guid,
		"BINARY": Binary, "VARBINARY": Binary, "IMAGE": Binary, "GEOGRAPHY": Binary, "GEOMETRY": Binary, "HIERARCHYID": Binary,
		"DATE": Date, "TIME": timeOfDay, "DATETIMEOFFSET": Instant,
		"DATETIME": Timestamp, "DATETIME2": Timestamp, "SMALLDATETIME": Timestamp,
	},
	classify: classifySQLServer,
	version:  "SELECT 'SQL Server ' + CAST(SERVERPROPERTY('ProductVersion') AS nvarchar(128))",
}

func sqlServerConfig(ctx context.Context, c Connection) (msdsn.Config, error) {
	servers, err := c.servers()
	if err != nil {
		return msdsn.Config{}, err
	}
	s := servers[0]
	secure, err := c.tlsConfig(ctx, s.host)
	if err != nil {
		return msdsn.Config{}, err
	}
	// Without encrypt, the driver encrypts only the login and trusts any certificate.
	query := url.Values{"database": {c.Database}, "app name": {"fairlead"}, "encrypt": {"true"}}
	if secure == nil {
		query.Set("encrypt", "disable")
	}
	for name, value := range c.Options {
		query.Set(strings.ToLower(name), value)
	}
	u := url.URL{Scheme: "sqlserver", Host: s.withPort("1433"), RawQuery: query.Encode()}
	if c.Instance != "" && s.port == "" {
		u.Host, u.Path = strings.TrimSuffix(net.JoinHostPort(s.host, ""), ":"), "/"+c.Instance
	}
	cfg, err := msdsn.Parse(u.String())
	if err != nil {
		return cfg, err
	}
	cfg.LogFlags = watchedLogs
	cfg.User, cfg.Password, cfg.DialTimeout = c.User, c.Password.Reveal(), c.Timeout.D()
	if secure != nil {
		secure.DynamicRecordSizingDisabled = true // the server expects one TDS packet per TLS record
		cfg.TLSConfig, cfg.HostInCertificateProvided = secure, c.ServerName != ""
	}
	return cfg, nil
}

func classifySQLServer(err error) (Class, bool) {
	e, ok := errors.AsType[mssql.Error](err)
	if !ok {
		_, broken := errors.AsType[mssql.StreamError](err)
		return Unavailable, broken
	}
	// The last error is often only a consequence, such as "The statement has been terminated".
	for _, one := range allErrors(e) {
		if class := sqlServerClass(one); class != Unknown {
			return class, true
		}
	}
	return Unknown, true
}

func sqlServerClass(e mssql.Error) Class {
	switch e.Number {
	case 1205, 3960:
		return Deadlock
	case 41301, 41302, 41305, 41325: // conflicts in memory-optimized tables
		return Deadlock
	case 1222:
		return Locked
	case 2601, 2627:
		return Duplicate
	case 220, 241, 242, 245, 248, 515, 547, 2628, 8114, 8115, 8134, 8152, 8169:
		return Rejected
	case 232, 244, 511, 512, 517, 535, 537, 550, 8672, 13609, 33504: // overflows, too many rows, CHECK OPTION, JSON, row-level security
		return Rejected
	case 102, 137, 156, 201, 207, 208, 229, 230, 2812, 8144:
		return Invalid
	case 976, 978, 983, 1105, 3906, 4060, 6005, 9002, 18456, 40197, 40501, 40613:
		return Unavailable
	}
	switch {
	case e.Class >= 20: // the server closes the connection
		return Unavailable
	case e.Number/100 == 94, e.Number/100 == 69: // XML parsing and validation
		return Rejected
	case e.Number >= 50000: // THROW and RAISERROR
		return Rejected
	}
	return Unknown
}
