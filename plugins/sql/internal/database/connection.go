package database

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Connection holds the connection properties that receive locations and send ports share.
type Connection struct {
	Driver   Driver     `json:"driver" jsonschema:"required,enum=postgres,enum=mysql,enum=sqlserver,enum=sqlite" jsonschema_description:"Database product: postgres, mysql (also for MariaDB), sqlserver or sqlite."`
	Address  string     `json:"address,omitempty" source:"true" reach:"5432,driver=mysql:3306,driver=sqlserver:1433" jsonschema_description:"Server, as host or host:port. The default port is 5432, 3306 or 1433. For postgres, a comma-separated list selects the server that accepts writes. Not used with sqlite."`
	Instance string     `json:"instance,omitempty" source:"true" destination:"true" jsonschema_description:"Named instance of SQL Server. Unless address has a port, SQL Server Browser is asked for it."`
	Database string     `json:"database" source:"true" destination:"true" jsonschema:"required,minLength=1" jsonschema_description:"Database name, or for sqlite the path of an existing file."`
	User     string     `json:"user,omitempty" jsonschema_description:"User name. For Windows authentication with SQL Server, use DOMAIN\\user, or omit it on a Windows node to log in as the service account."`
	Password sdk.Secret `json:"password,omitempty" jsonschema_description:"Password of the user."`

	TLS string `json:"tls" jsonschema:"enum=auto,enum=required,enum=none,default=auto" jsonschema_description:"Encryption: required (TLS with a verified certificate), none, or auto (required, except on a loopback address)."`
	netconf.Client

	Timeout                sdk.Duration      `json:"timeout" jsonschema:"default=30s" jsonschema_description:"Time limit for connecting, and for each query or transaction."`
	LockTimeout            sdk.Duration      `json:"lock_timeout" jsonschema:"default=10s" jsonschema_description:"How long a statement waits for a lock before it fails and is retried."`
	IdleTransactionTimeout sdk.Duration      `json:"idle_transaction_timeout" jsonschema:"default=20s" jsonschema_description:"The server rolls back a transaction that is idle for this long, which releases the locks of a frozen node. Only postgres and mysql support this."`
	Options                map[string]string `json:"options,omitempty" jsonschema_description:"Additional connection parameters for the driver, such as search_path (postgres) or failoverpartner (sqlserver). For sqlite, each one is a PRAGMA."`

	MaxConnections int               `json:"max_connections" jsonschema:"minimum=1,maximum=1024,default=8" jsonschema_description:"Maximum number of connections that the endpoint opens on a node. A location with channel opens one more."`
	ColumnTypes    map[string]string `json:"column_types,omitempty" jsonschema_description:"Encoding of each result column that needs a conversion: boolean (from BIT, 0 or 1), number (from BIT, money, ZEROFILL or text) or json (from JSON text or a PostgreSQL array)."`
}

// Problems returns the errors that the schema cannot express.
func (c Connection) Problems() []error {
	if dialects[c.Driver] == nil {
		return []error{sdk.PropertyErrorf("driver", "is %q; use postgres, mysql, sqlserver or sqlite", c.Driver)}
	}
	var errs []error
	check := func(bad bool, property, problem string) {
		if bad {
			errs = append(errs, sdk.PropertyErrorf(property, "%s", problem))
		}
	}
	check(c.Timeout.D() <= 0, "timeout", "must be greater than 0s")
	check(c.LockTimeout.D() < time.Millisecond, "lock_timeout", "must be at least 1ms")
	check(c.IdleTransactionTimeout.D() < time.Second, "idle_transaction_timeout", "must be at least 1s")
	check(c.Instance != "" && c.Driver != SQLServer, "instance", "requires driver: sqlserver")
	for name := range c.Options {
		if property := reservedOptions[strings.ToLower(name)]; property != "" {
			errs = append(errs, sdk.PropertyErrorf("options", "cannot set %s; use the property %s", name, property))
		}
	}
	for column, name := range c.ColumnTypes {
		check(conversions[name] == nil, "column_types", fmt.Sprintf("%s is %q; use boolean, number or json", column, name))
	}
	if c.Driver == SQLite {
		check(c.Address != "", "address", "is not used with sqlite; set database to the path of the file")
		check(c.User != "" || c.Password != "", "user", "sqlite has no users or passwords; remove them")
		check(c.Proxy.Used(), "proxy", "is not used with sqlite; remove it")
		return errs
	}
	servers, err := c.servers()
	if err != nil {
		errs = append(errs, sdk.PropertyErrorf("address", "%v", err))
	}
	check(len(servers) > 1 && c.Driver != Postgres, "address", "lists several servers, which only postgres supports; use the address of a listener or proxy")
	check(c.User == "" && c.Driver != SQLServer, "user", "is required")
	check(c.Proxy.Used() && c.Instance != "" && len(servers) > 0 && servers[0].port == "", "address", "needs the instance's port, because SQL Server Browser cannot be reached through a proxy")
	if c.TLS == netconf.TLSNone {
		errs = append(errs, c.ProblemsWithoutTLS()...)
	}
	return append(errs, c.Client.Problems()...)
}

// reservedOptions maps driver options to the properties that replace them.
var reservedOptions = map[string]string{
	"password": "password", "pwd": "password", "user": "user", "user id": "user",
	"host": "address", "server": "address", "port": "address", "dbname": "database", "database": "database",
	"sslmode": "tls", "tls": "tls", "encrypt": "tls", "sslrootcert": "ca_file", "certificate": "ca_file",
	"trustservercertificate": "insecure_skip_verify",
}

// server is one entry of the address property. port is empty if the entry has none.
type server struct{ host, port string }

func (s server) withPort(fallback string) string {
	if s.port != "" {
		fallback = s.port
	}
	return net.JoinHostPort(s.host, fallback)
}

func (c Connection) servers() ([]server, error) {
	var servers []server
	for entry := range strings.SplitSeq(c.Address, ",") {
		entry = strings.TrimSpace(entry)
		if strings.Contains(entry, `\`) {
			return nil, errors.New("contains a backslash; put the name of the SQL Server instance in the property instance")
		}
		host, port, err := net.SplitHostPort(entry)
		if err != nil {
			host, port = strings.Trim(entry, "[]"), "1"
		}
		n, _ := strconv.Atoi(port)
		if host == "" || n < 1 || n > 65535 || strings.ContainsAny(host, "/@=; ") || strings.Trim(host, "0123456789") == "" {
			// The value is not quoted, because it may be a connection string with a password.
			return nil, errors.New("is missing or invalid; use host or host:port, not a URL or connection string")
		}
		if err != nil {
			port = ""
		}
		servers = append(servers, server{host, port})
	}
	return servers, nil
}

// tlsConfig returns the TLS configuration for a host, or nil if TLS is off.
func (c Connection) tlsConfig(endpoint context.Context, host string) (*tls.Config, error) {
	if c.TLS == netconf.TLSNone || c.TLS != netconf.TLSRequired && c.AutoTLS(host, true) == netconf.TLSNone {
		return nil, nil
	}
	return netconf.NewDialer(endpoint, c.Client, c.Timeout.D()).TLSConfig(host)
}

// Target names the database in messages.
func (c Connection) Target() string {
	if c.Driver == SQLite {
		return "database " + c.Database
	}
	return fmt.Sprintf("database %s at %s", c.Database, c.Address)
}
