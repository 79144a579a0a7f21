package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

const (
	// sqlMessages is the number of messages per round. Each has queueSize bytes.
	sqlMessages = 5000
	sqlRounds   = 3
	// sqlConnections is the number of concurrent transactions, for both Fairlead and the plain loop.
	sqlConnections = 32
)

const sqlTables = `
CREATE TABLE outbox (id bigserial PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload bytea);
CREATE TABLE plain_outbox (LIKE outbox INCLUDING ALL);
CREATE TABLE documents (content bytea);
CREATE TABLE plain_documents (LIKE documents);
CREATE TABLE fairlead_sent (message_id text, port text, outcome text NOT NULL, response bytea,
	sent_at timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (message_id, port));
CREATE TABLE plain_sent (LIKE fairlead_sent INCLUDING ALL)`

const sqlDeployment = `
hosts:
  carrier: {clustered: true}
receive_locations:
  outbox:
    {host: carrier, adapter: sql, endpoint: {%[1]s, outbox: outbox}, schedule: {every: 1h}, ordered: false, max_in_flight: %[3]d, track: none, to: [stream]}
  stream:
    {host: carrier, adapter: queue, endpoint: {%[2]s, stream: IN, consumer: bench, prefetch: %[4]d}, max_in_flight: %[4]d, track: none, to: [table]}
send_ports:
  stream:
    {host: carrier, adapter: queue, endpoint: {%[2]s, stream: OUT, subject: OUT.x}, max_in_flight: %[3]d}
  table:
    host: carrier
    adapter: sql
    max_in_flight: %[3]d
    endpoint: {%[1]s, statement: "INSERT INTO documents VALUES (:content)", parameters: {content: body}, types: {content: binary}}
`

// BenchmarkSQL moves messages between PostgreSQL, with fsync, and JetStream on one node, exactly
// once. The plain pgx loops run one transaction for each message, and wait for the same
// confirmations from the broker.
func BenchmarkSQL(b *testing.B) {
	s := newSQLBench(b)
	b.Run("outbox-to-jetstream", func(b *testing.B) { s.compare(b, s.outboxByFairlead, s.outboxByLoop) })
	b.Run("jetstream-to-table", func(b *testing.B) { s.compare(b, s.tableByFairlead, s.tableByLoop) })
}

type sqlBench struct {
	db      *pgxpool.Pool
	js      jetstream.JetStream
	streams map[string]jetstream.Stream
	cluster *testcluster.Cluster
}

func mustSucceed(b testing.TB, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func newSQLBench(b *testing.B) *sqlBench {
	postgres, broker := testserver.Start(b, "postgres", "FSYNC=1"), testserver.Start(b, "nats")
	s := &sqlBench{streams: map[string]jetstream.Stream{}}
	nc, err := nats.Connect("nats://"+broker.Address(0), nats.UserInfo("tester", "secret"))
	mustSucceed(b, err)
	b.Cleanup(nc.Close)
	s.js, err = jetstream.New(nc, jetstream.WithPublishAsyncMaxPending(queueWindow))
	mustSucceed(b, err)
	for _, name := range []string{"PLAININ", "PLAINOUT", "IN", "OUT"} {
		s.streams[name], err = s.js.CreateStream(b.Context(), jetstream.StreamConfig{Name: name, Subjects: []string{name + ".x"}})
		mustSucceed(b, err)
	}
	s.db, err = pgxpool.New(b.Context(), fmt.Sprintf("postgres://tester:secret@%s/postgres?sslmode=disable&pool_max_conns=%d", postgres.Address(0), sqlConnections))
	mustSucceed(b, err)
	b.Cleanup(s.db.Close)
	_, err = s.db.Exec(b.Context(), sqlTables)
	mustSucceed(b, err)
	const login = "user: tester, password: secret"
	s.cluster = testcluster.Start(b, 1)
	s.cluster.MustDeploy(b, fmt.Sprintf(sqlDeployment, fmt.Sprintf("driver: postgres, address: %q, database: postgres, %s", postgres.Address(0), login),
		fmt.Sprintf("broker: %q, %s", "nats://"+broker.Address(0), login), sqlConnections, queueWindow), "carrier")
	return s
}

// compare alternates between Fairlead and the plain loop, and reports their medians.
func (s *sqlBench) compare(b *testing.B, ways ...func(*testing.B) time.Duration) {
	var times [2][]time.Duration
	for b.Loop() {
		for turn := range 2 * sqlRounds {
			way := (turn + turn/2) % 2
			times[way] = append(times[way], ways[way](b))
		}
	}
	median := func(all []time.Duration) float64 { return slices.Sorted(slices.Values(all))[len(all)/2].Seconds() }
	ours, plain := median(times[0]), median(times[1])
	b.ReportMetric(sqlMessages/ours, "msgs/s")
	b.ReportMetric(sqlMessages/plain, "plain-msgs/s")
	b.ReportMetric(plain/ours, "ratio-to-plain")
	b.ReportMetric(0, "ns/op")
}

func (s *sqlBench) count(b *testing.B, from string) (n int) {
	mustSucceed(b, s.db.QueryRow(b.Context(), "SELECT count(*) FROM "+from).Scan(&n))
	return n
}

func (s *sqlBench) stored(b *testing.B, stream string) uint64 {
	info, err := s.streams[stream].Info(b.Context())
	mustSucceed(b, err)
	return info.State.Msgs
}

// drainOutbox fills an outbox and times drain, which must publish every row once.
func (s *sqlBench) drainOutbox(b *testing.B, table, stream string, drain func()) time.Duration {
	before := s.stored(b, stream)
	_, err := s.db.Exec(b.Context(), "INSERT INTO "+table+" (aggregatetype, aggregateid, type, payload) SELECT 'order', n, 'created', $1 FROM generate_series(1, $2) n",
		make([]byte, queueSize), sqlMessages)
	mustSucceed(b, err)
	began := time.Now()
	drain()
	took := time.Since(began)
	if n := s.stored(b, stream) - before; n != sqlMessages {
		b.Fatalf("%s got %d messages, want %d", stream, n, sqlMessages)
	}
	return took
}

func (s *sqlBench) outboxByFairlead(b *testing.B) time.Duration {
	return s.drainOutbox(b, "outbox", "OUT", func() {
		mustSucceed(b, poll(s.cluster, "outbox")(b.Context()))
		await.Success(b, 3*time.Minute, func() error {
			if s.count(b, "(SELECT FROM outbox ORDER BY id DESC LIMIT 1) o") > 0 {
				return errors.New("the outbox is not empty")
			}
			return nil
		})
	})
}

func (s *sqlBench) outboxByLoop(b *testing.B) time.Duration {
	return s.drainOutbox(b, "plain_outbox", "PLAINOUT", func() {
		type event struct {
			ID      int64
			Payload []byte
		}
		rows, _ := s.db.Query(b.Context(), "SELECT id, payload FROM plain_outbox ORDER BY id")
		events, err := pgx.CollectRows(rows, pgx.RowToStructByPos[event])
		mustSucceed(b, err)
		workers, ctx := errgroup.WithContext(b.Context())
		workers.SetLimit(sqlConnections)
		for _, e := range events {
			workers.Go(func() error {
				if _, err := s.js.Publish(ctx, "PLAINOUT.x", e.Payload, jetstream.WithMsgID(strconv.FormatInt(e.ID, 10))); err != nil {
					return err
				}
				return pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
					_, err := tx.Exec(ctx, "DELETE FROM plain_outbox WHERE id = $1", e.ID)
					return err
				})
			})
		}
		mustSucceed(b, workers.Wait())
	})
}

// fillTable publishes a round's messages, and times how long the consumer needs to write and
// acknowledge them.
func (s *sqlBench) fillTable(b *testing.B, stream, table string) time.Duration {
	consumer, err := s.streams[stream].Consumer(b.Context(), "bench")
	mustSucceed(b, err)
	before, content, began := s.count(b, table), make([]byte, queueSize), time.Now()
	for range sqlMessages {
		_, err := s.js.PublishAsync(stream+".x", content, jetstream.WithStallWait(time.Minute))
		mustSucceed(b, err)
	}
	await.Success(b, 3*time.Minute, func() error {
		info, err := consumer.Info(b.Context())
		if err != nil || int(info.AckFloor.Stream) < before+sqlMessages {
			return fmt.Errorf("messages in %s are not acknowledged (%v)", stream, err)
		}
		return nil
	})
	took := time.Since(began)
	if n := s.count(b, table) - before; n != sqlMessages {
		b.Fatalf("%s got %d rows, want %d", table, n, sqlMessages)
	}
	return took
}

func (s *sqlBench) tableByFairlead(b *testing.B) time.Duration {
	await.Success(b, time.Minute, func() error {
		if _, err := s.streams["IN"].Consumer(b.Context(), "bench"); err != nil {
			return err
		}
		return nil
	})
	return s.fillTable(b, "IN", "documents")
}

func (s *sqlBench) tableByLoop(b *testing.B) time.Duration {
	consumer, err := s.streams["PLAININ"].CreateOrUpdateConsumer(b.Context(), jetstream.ConsumerConfig{
		Durable: "bench", AckPolicy: jetstream.AckExplicitPolicy, MaxAckPending: queueWindow,
	})
	mustSucceed(b, err)
	messages, err := consumer.Messages(jetstream.PullMaxMessages(queueWindow))
	mustSucceed(b, err)
	var workers sync.WaitGroup
	defer workers.Wait()
	defer messages.Stop()
	for range queueWindow {
		workers.Go(func() {
			for m, err := messages.Next(); !errors.Is(err, jetstream.ErrMsgIteratorClosed); m, err = messages.Next() {
				if err == nil {
					err = s.write(b.Context(), m)
				}
				if err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	return s.fillTable(b, "PLAININ", "plain_documents")
}

func (s *sqlBench) write(ctx context.Context, m jetstream.Msg) error {
	err := pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		// A real loop would derive the ID from the message. This one has the same size and order as Fairlead's.
		_, err := tx.Exec(ctx, "INSERT INTO plain_sent (message_id, port, outcome) VALUES ($1, $2, $3)", uuid.Must(uuid.NewV7()).String(), "table", "done")
		if err == nil {
			_, err = tx.Exec(ctx, "INSERT INTO plain_documents VALUES ($1)", m.Data())
		}
		return err
	})
	if err != nil {
		return err
	}
	return m.DoubleAck(ctx)
}
