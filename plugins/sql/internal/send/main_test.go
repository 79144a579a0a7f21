package send

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestMain(m *testing.M) { os.Exit(sqltest.Main(m)) }

type settings = map[string]any

var adapter = sdk.Adapter{Name: "sql", Version: "0.0.0", Summary: "Writes to a database.", Send: Sender()}

// servers lists the drivers that have row locks and procedures.
var servers = []database.Driver{database.Postgres, database.MySQL, database.SQLServer}

const insertPayment = "INSERT INTO payments (id, amount) VALUES (:id, :amount)"

// createTables creates the ID table, and a table that would accept a duplicate.
func createTables(t testing.TB, db *sqltest.Database) {
	t.Helper()
	db.Run(t, DDL(db.Driver, "fairlead_sent"))
	db.Run(t, "CREATE TABLE payments (id bigint NOT NULL, amount bigint NOT NULL CHECK (amount >= 0))")
}

// port is a send port in an adapter process of its own.
type port struct {
	t    *testing.T
	h    *adaptertest.Handler
	name string
}

// startPort starts a port. Its statement defaults to insertPayment.
func startPort(t *testing.T, db *sqltest.Database, name string, more settings, formerNames ...string) port {
	t.Helper()
	properties := db.Properties(more)
	if properties["statement"] == nil {
		properties["statement"] = insertPayment
	}
	a := adapter
	a.Send = sdk.Sends(func(ctx context.Context, p Properties, env sdk.Env) (sdk.Sink, error) {
		env.FormerNames = formerNames
		return open(ctx, p, env)
	}, sdk.Probes(), sdk.Responds())
	h := adaptertest.Start(t, a, adaptertest.Endpoint{Name: name, Properties: properties})
	h.SetTimeout(time.Minute)
	return port{t, h, name}
}

func message(body string) adaptertest.Message {
	return adaptertest.Message{ID: uuid.Must(uuid.NewV7()).String(), Parts: []adaptertest.Part{{Content: []byte(body)}}}
}

func (p port) try(m adaptertest.Message) error { return p.h.Send(p.name, m) }

func (p port) send(m adaptertest.Message) {
	p.t.Helper()
	if err := p.try(m); err != nil {
		p.t.Fatal(err)
	}
}

// fails checks the kind and text of a send's error.
func (p port) fails(m adaptertest.Message, isKind func(error) bool, text string) {
	p.t.Helper()
	if err := p.try(m); err == nil || !isKind(err) || !strings.Contains(err.Error(), text) {
		p.t.Errorf("got error %v (permanent: %v, disconnected: %v, busy: %v), want another kind or the text %q",
			err, sdk.IsPermanent(err), sdk.IsDisconnected(err), sdk.IsBusy(err), text)
	}
}

func (p port) probes(m adaptertest.Message, want sdk.Arrival) {
	p.t.Helper()
	if got, err := p.h.Probe(p.name, m); got != want || err != nil {
		p.t.Errorf("probe: got %v (%v), want %v", got, err, want)
	}
}

func isInDoubt(err error) bool {
	return !sdk.IsPermanent(err) && !sdk.IsDisconnected(err) && !sdk.IsBusy(err)
}

func wantColumn(t *testing.T, db *sqltest.Database, query string, want ...string) {
	t.Helper()
	if got := db.Column(t, query); !slices.Equal(got, want) {
		t.Errorf("%s: got %q, want %q", query, got, want)
	}
}

func wantPayments(t *testing.T, db *sqltest.Database, ids ...string) {
	t.Helper()
	wantColumn(t, db, "SELECT id FROM payments ORDER BY id", ids...)
}
