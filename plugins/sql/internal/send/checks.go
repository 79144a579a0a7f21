package send

import (
	"context"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// serverLimits holds the limits that a server enforces by closing the connection. Without a check
// beforehand, one large message would look like an outage and block the port.
type serverLimits struct {
	// packet is MySQL's max_allowed_packet, or 0.
	packet int
	// needsRows is plan.needsRows, unless the server sees several statements.
	needsRows bool
}

func (l *serverLimits) check(args []any) error {
	const overhead = 16 // for the header, and for each value's type and length
	size := overhead
	for _, arg := range args {
		size += overhead
		switch arg := arg.(type) {
		case string:
			size += len(arg)
		case []byte:
			size += len(arg)
		}
	}
	if l.packet > 0 && size > l.packet {
		return contentError{fmt.Errorf("the parameters have about %d bytes, but the server's max_allowed_packet is %d; increase it", size, l.packet)}
	}
	return nil
}

// ready runs the checks that must pass before the first message is written to a server.
func (s *sink) ready(ctx context.Context) (*serverLimits, error) {
	if limits := s.server.Load(); limits != nil {
		return limits, nil
	}
	checked, err, _ := s.checking.Do("", func() (any, error) { return s.checkServer(ctx) })
	if err != nil {
		if err = s.mark("prepare to write", err); !sdk.IsDisconnected(err) {
			err = sdk.Disconnected(err)
		}
		return nil, err
	}
	limits := checked.(*serverLimits)
	s.server.Store(limits)
	return limits, nil
}

// CheckConnection implements [sdk.ConnectionChecker].
func (s *sink) CheckConnection(ctx context.Context) error {
	_, err := s.db.Version(ctx)
	if err == nil {
		_, err = s.ready(ctx)
		return err
	}
	return s.mark("check the connection", err)
}

func (s *sink) checkServer(ctx context.Context) (*serverLimits, error) {
	ctx, cancel := s.db.Bound(ctx)
	defer cancel()
	if s.ids != nil {
		if err := s.ids.check(ctx); err != nil {
			return nil, err
		}
	}
	if _, err := s.db.Describe(ctx, s.plan.statement, s.warn); err != nil {
		return nil, err
	}
	needsRows, err := s.needsRows(ctx)
	limits := &serverLimits{needsRows: needsRows}
	if s.db.Connection.Driver == database.MySQL {
		return limits, s.db.QueryRowContext(ctx, "SELECT @@max_allowed_packet").Scan(&limits.packet)
	}
	return limits, err
}

// typesChanged reports whether a column or procedure was altered since the port looked up its types.
func (s *sink) typesChanged(ctx context.Context) bool {
	changed, err := s.db.Describe(ctx, s.plan.statement, s.warn)
	return err == nil && changed
}

// readOnlyQueries return 1 on a server that rejects writes.
var readOnlyQueries = map[database.Driver]string{
	database.Postgres:  "SELECT CASE current_setting('transaction_read_only') WHEN 'on' THEN 1 ELSE 0 END",
	database.MySQL:     "SELECT CASE WHEN CAST(@@read_only AS char) IN ('0', 'OFF') THEN 0 ELSE 1 END",
	database.SQLServer: "SELECT CASE WHEN DATABASEPROPERTYEX(DB_NAME(), 'Updateability') = 'READ_ONLY' THEN 1 ELSE 0 END",
	database.SQLite:    "PRAGMA query_only",
}

// Examine implements [sdk.Examiner]. It compiles the statements, but runs none of them.
func (s *sink) Examine(ctx context.Context, x *sdk.Examination) error {
	ctx, cancel := s.db.Bound(ctx)
	defer cancel()
	version, err := s.db.Version(ctx)
	if err != nil {
		return s.db.Mark("log in", err)
	}
	x.Step("log in", version)
	var readOnly bool
	if err := s.db.QueryRowContext(ctx, readOnlyQueries[s.db.Connection.Driver]).Scan(&readOnly); err != nil {
		return s.db.Mark("check for write access", err)
	}
	if readOnly {
		x.Warn("%s is read-only, so the port would wait; set address to the primary server", s.db.Connection.Target())
	}
	if err := s.db.ExamineZone(ctx, x.Warn); err != nil {
		return err
	}
	if err := s.examineStatement(ctx, x); err != nil {
		return s.db.Mark("prepare the statement", err)
	}
	x.Step("prepare the statement", s.plan.describe())
	if _, err := s.ready(ctx); err != nil {
		return err
	}
	if s.ids == nil {
		x.Warn("id_table is none, so a message can be written twice after a crash or a lost connection")
		return nil
	}
	if err := s.db.CheckOrWarn(ctx, s.ids.insert, func(string, ...any) {}); err != nil {
		return s.db.Mark("check the ID table", err)
	}
	// The update needs both privileges, which a port may not miss until a send fails.
	if err := s.db.CheckOrWarn(ctx, s.ids.update, func(string, ...any) {}); err != nil {
		x.Warn("%v; grant SELECT and UPDATE on %s", err, s.ids.name)
	}
	x.Step("check the ID table", s.ids.name)
	return nil
}

func (s *sink) examineStatement(ctx context.Context, x *sdk.Examination) error {
	if _, err := s.db.Describe(ctx, s.plan.statement, s.warn); err != nil {
		return err
	}
	if err := s.db.CheckOrWarn(ctx, s.plan.statement, x.Warn); err != nil {
		return err
	}
	if names := s.plan.statement.Untyped(); len(names) > 0 {
		x.Warn("the server has no reliable type for :%s, so it may drop fractions or confuse numbers with text; declare each under types, or CAST it if it is already declared", strings.Join(names, ", :"))
	}
	_, err := s.needsRows(ctx)
	return err
}

// describe lists the source of each parameter.
func (p *plan) describe() string {
	var sources []string
	for _, name := range p.statement.Names {
		param := p.parameters[name]
		source := param.template.String()
		switch {
		case param.body:
			source = "the body"
		case param.path != nil:
			source = param.path.Rooted()
		case param.constant != nil:
			source = "a constant"
		}
		sources = append(sources, fmt.Sprintf(":%s from %s", name, source))
	}
	return strings.Join(sources, ", ")
}
