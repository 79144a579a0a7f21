package send

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// startSharing starts a port, and returns a function that sends messages as one group.
func startSharing(t *testing.T, db *sqltest.Database) (port, func(...adaptertest.Message) []error) {
	t.Helper()
	sinks := make(chan sdk.Sink, 1)
	a := adapter
	a.Send = sdk.Sends(func(ctx context.Context, p Properties, env sdk.Env) (sdk.Sink, error) {
		s, err := open(ctx, p, env)
		sinks <- s
		return s, err
	}, sdk.Probes())
	properties := db.Properties(settings{"statement": insertPayment, "share_transactions": true})
	p := port{t, adaptertest.Start(t, a, adaptertest.Endpoint{Name: "out", Properties: properties, MaxInFlight: maxShared}), "out"}
	p.h.SetTimeout(time.Minute)
	p.probes(message("{}"), sdk.Absent)
	g := await.Receive(t, "the port opens", sinks).(*sink).sharing
	return p, func(all ...adaptertest.Message) []error {
		errs := make([]error, len(all))
		var wg sync.WaitGroup
		g.turnCh <- struct{}{}
		for i, m := range all {
			wg.Go(func() { errs[i] = p.try(m) })
		}
		await.Until(t, "all messages wait", func() bool { return len(g.waitingCh) == len(all) })
		<-g.turnCh
		wg.Wait()
		return errs
	}
}

func payment(id, amount int) adaptertest.Message {
	return message(fmt.Sprintf(`{"id": %d, "amount": %d}`, id, amount))
}

func TestConcurrentMessagesShareATransactionButNoFailure(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		p, sendGroup := startSharing(t, db)
		first := payment(1, 5)
		if err := errors.Join(sendGroup(first, payment(2, 5), payment(3, 5))...); err != nil {
			t.Fatal(err)
		}
		if db.Driver == database.Postgres {
			wantColumn(t, db, "SELECT COUNT(DISTINCT xmin::text) FROM payments", "1")
		}
		var large []adaptertest.Message
		for range 2 * maxSharedBytes / maxSharedBody {
			large = append(large, message(fmt.Sprintf("%*s", maxSharedBody, `{"id": 0, "amount": 0}`)))
		}
		if err := errors.Join(sendGroup(large...)...); err != nil {
			t.Fatal(err)
		}
		if db.Driver == database.Postgres {
			wantColumn(t, db, "SELECT COUNT(*) FROM payments WHERE id = 0 GROUP BY xmin::text", "16", "16")
		}
		db.Run(t, "DELETE FROM payments WHERE id = 0")
		for i, odd := range []adaptertest.Message{first, payment(9, -5), message("not JSON")} {
			errs := sendGroup(payment(4+i, 5), odd)
			if isRepeat := i == 0; errs[0] != nil || (errs[1] == nil) != isRepeat || !isRepeat && !sdk.IsPermanent(errs[1]) {
				t.Errorf("group %d: got %v", i, errs)
			}
		}
		wantPayments(t, db, "1", "2", "3", "4", "5", "6")
		p.probes(first, sdk.Arrived)
	}, database.Postgres, database.SQLite)
}

func TestAnUnconfirmedCommitLeavesItsWholeGroupInDoubt(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "CREATE FUNCTION quit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(30); RETURN NULL; END'")
		db.Run(t, "CREATE CONSTRAINT TRIGGER quit AFTER INSERT ON payments INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.id = 2) EXECUTE FUNCTION quit()")
		p, sendGroup := startSharing(t, db)
		first := payment(1, 5)
		for _, err := range sendGroup(first, payment(2, 5)) {
			if err == nil || !isInDoubt(err) {
				t.Errorf("got %v, want the message to be in doubt", err)
			}
		}
		p.probes(first, sdk.Absent)
	}, database.Postgres)
}

func TestSharingIsRefusedWhereItCouldChangeTheResult(t *testing.T) {
	for _, p := range []Properties{
		{Connection: database.Connection{Driver: database.Postgres}, Statement: insertPayment, IDTable: noIDTable},
		{Connection: database.Connection{Driver: database.MySQL}, Statement: insertPayment, IDTable: "sent"},
		{Connection: database.Connection{Driver: database.Postgres}, Statement: "CALL pay(:id)", IDTable: "sent"},
		{Connection: database.Connection{Driver: database.SQLServer}, Statement: insertPayment, IDTable: "sent"},
	} {
		p.ShareTransactions = true
		if _, err := p.compile(); err == nil || !strings.Contains(err.Error(), "share_transactions") {
			t.Errorf("%s, %s: got %v", p.Driver, p.Statement, err)
		}
	}
}

func TestPostgresGetsAMessageInTwoRoundTrips(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		line := delayproxy.Start(t, delayproxy.Config{Target: db.Connection.Address, RTT: time.Millisecond})
		p := startPort(t, db, "out", settings{"rows": "$", "address": line.Address, "max_connections": 1})
		rows := func(n int, last string) adaptertest.Message {
			return message("[" + strings.Repeat(`{"id": 1, "amount": 5},`, n-1) + last + "]")
		}
		p.fails(rows(1500, `{"id": 2, "amount": -5}`), sdk.IsPermanent, ": row 1500: ERROR")
		p.fails(message(`[{"id": 2, "amount": -5}, {"id": 3}]`), sdk.IsPermanent, ": row 1: ERROR")
		before := line.RoundTrips()
		m := rows(20, `{"id": 2, "amount": 5}`)
		p.send(m)
		if got := line.RoundTrips() - before; got > 3 { // the driver may first ping an idle connection
			t.Errorf("got %d round trips", got)
		}
		m.Parts[0].Content = []byte("a repeat needs no valid content")
		p.send(m)
		wantColumn(t, db, "SELECT COUNT(*) FROM payments", "20")
	}, database.Postgres)
}
