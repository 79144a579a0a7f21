package database

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

var postgres = dialect{
	connector: connectPostgres,
	syntax:    syntax{placeholder: "$%d", quotes: `'"`, dollarQuotes: true, nestedComments: true},
	kinds: map[string]Kind{
		"NUMERIC": Decimal, "FLOAT4": real32, "BYTEA": Binary, "JSON": JSON, "JSONB": JSON,
		"DATE": Date, "TIMESTAMP": Timestamp, "TIMESTAMPTZ": Instant,
	},
	classify: classifyPostgres,
	version:  "SELECT 'PostgreSQL ' || current_setting('server_version')",
}

// PostgresConfig returns the driver's configuration, for connections outside the pool.
func PostgresConfig(ctx context.Context, c Connection) (*pgx.ConnConfig, error) {
	servers, err := c.servers()
	if err != nil {
		return nil, err
	}
	var hosts []string
	for _, s := range servers {
		hosts = append(hosts, s.withPort("5432"))
	}
	query := url.Values{"sslmode": {"disable"}, "application_name": {"fairlead"}, "client_encoding": {"UTF8"}}
	query.Set("default_query_exec_mode", "cache_describe") // unnamed statements, in one round trip
	if len(hosts) > 1 {
		query.Set("target_session_attrs", "read-write")
	}
	for name, value := range c.Options {
		query.Set(name, value)
	}
	// The password is set afterward, so that no parse error can contain it.
	u := url.URL{Scheme: "postgres", User: url.User(c.User), Host: strings.Join(hosts, ","), Path: "/" + c.Database}
	u.RawQuery = strings.ReplaceAll(query.Encode(), "+", "%20")
	cfg, err := pgx.ParseConfig(u.String())
	if err != nil {
		return nil, err
	}
	cfg.DialFunc = c.dialer(ctx, cfg.DialFunc).DialContext
	if c.Proxy.Used() { // the proxy resolves names
		cfg.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	}
	cfg.Password, cfg.ConnectTimeout = c.Password.Reveal(), c.Timeout.D()
	if cfg.TLSConfig, err = c.tlsConfig(ctx, cfg.Host); err != nil {
		return nil, err
	}
	for _, fallback := range cfg.Fallbacks {
		if fallback.TLSConfig, err = c.tlsConfig(ctx, fallback.Host); err != nil {
			return nil, err
		}
	}
	delete(cfg.RuntimeParams, "search_path") // PgBouncer rejects it at login; see postgresConnector
	cfg.RuntimeParams["standard_conforming_strings"] = "on"
	if len(hosts) > 1 { // a server that does not answer must leave time for the others
		cfg.ConnectTimeout /= time.Duration(len(hosts) + 1)
	}
	return cfg, nil
}

func classifyPostgres(err error) (Class, bool) {
	if errors.Is(err, pgx.ErrTxCommitRollback) {
		return Rejected, true
	}
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || len(e.Code) != 5 {
		return Unavailable, errors.Is(err, pgconn.ErrConnClosed)
	}
	switch e.Code {
	case "40001", "40P01":
		return Deadlock, true
	case "55P03":
		return Locked, true
	case "23505":
		return Duplicate, true
	case "25006", "25P03": // a standby after a failover; the idle transaction timeout
		return Unavailable, true
	case "57014", "53400": // canceled; temp_file_limit
		return Unknown, true
	}
	switch e.Code[:2] {
	case "08", "28", "3D", "53", "57", "58":
		return Unavailable, true
	case "21", "22", "23", "44", "P0":
		return Rejected, true
	case "0A", "3F", "42":
		return postgresStatementClass(e), true
	}
	return Unknown, true
}

// postgresStatementClass classifies the codes of an invalid statement or a missing privilege, which
// values can also cause. It prefers the name of the server's routine, which is never translated.
func postgresStatementClass(e *pgconn.PgError) Class {
	switch {
	case e.Routine == "ExecWithCheckOptions", e.Routine == "exec_stmt_raise": // row-level security; RAISE
		return Rejected
	case strings.HasPrefix(e.File, "tsquery"), strings.HasPrefix(e.File, "tsvector_parser"), strings.HasPrefix(e.File, "jsonpath"), strings.Contains(e.Where, "portal parameter $"):
		return Rejected // a value with a syntax of its own
	case strings.Contains(e.Where, " at EXECUTE"): // the statement may be built from values
		return Unknown
	}
	return Invalid
}
