package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// orderedBroker is a queue with a location and a port for it.
type orderedBroker struct {
	server         *testserver.Server // nil for an embedded queue
	location, port string
}

func startOrderedBroker(b *testing.B, kind string) orderedBroker {
	switch kind {
	case "jetstream":
		server := testserver.Start(b, "nats")
		url := "nats://" + server.Address(0)
		js := testserver.ConnectJetStream(b, url, nats.UserInfo("tester", "secret"))
		if _, err := js.CreateStream(b.Context(), jetstream.StreamConfig{Name: "orders"}); err != nil {
			b.Fatal(err)
		}
		common := fmt.Sprintf("broker: %q, user: tester, password: secret, stream: orders", url)
		return orderedBroker{server, common + ", consumer: fairlead", common + ", subject: orders"}
	case "rabbitmq":
		server := testserver.Start(b, "rabbitmq", "START_TIMEOUT=300")
		conn, err := amqp.Dial("amqp://tester:secret@" + server.Address(0) + "/")
		if err != nil {
			b.Fatal(err)
		}
		defer conn.Close()
		ch, err := conn.Channel()
		if err != nil {
			b.Fatal(err)
		}
		for _, name := range []string{"orders", "dead"} {
			if _, err := ch.QueueDeclare(name, true, false, false, false, nil); err != nil {
				b.Fatal(err)
			}
		}
		common := fmt.Sprintf(`broker: "amqp://%s", user: tester, password: secret, queue: orders`, server.Address(0))
		return orderedBroker{server, common + ", dead_letter_queue: dead", common}
	}
	const embedded = `broker: "embedded:", queue: orders`
	return orderedBroker{nil, embedded, embedded}
}

// benchmarkOrderedTakeover measures the time from a fault, with one message in flight, until the next
// message arrives. For a broker's restart, the time starts when the broker is back.
func benchmarkOrderedTakeover(b *testing.B, kind string) {
	causes := []string{"runtime-killed", "plugin-killed"}
	if kind != "embedded" { // its server ends with the runtime
		causes = append(causes, "broker-restarted")
	}
	for _, cause := range causes {
		b.Run(cause, func(b *testing.B) {
			s := newOrderedStage(b, startOrderedBroker(b, kind))
			for b.Loop() {
				measureTakeovers(b, func() (time.Duration, error) { return s.trial(cause) })
			}
		})
	}
}

// orderedStage is a cluster that sends numbered messages through a queue to an HTTP server.
type orderedStage struct {
	cluster *takeoverStage
	broker  orderedBroker
	folder  string
	calls   chan orderedCall
	sent    int
}

// orderedCall is a request that waits for answerCh to be closed.
type orderedCall struct {
	body     string
	answerCh chan struct{}
}

func newOrderedStage(b *testing.B, broker orderedBroker) *orderedStage {
	s := &orderedStage{broker: broker, folder: b.TempDir(), calls: make(chan orderedCall)}
	server := httptest.NewServer(s)
	b.Cleanup(server.Close)
	c := testcluster.Start(b, 3, testcluster.Profile("lan"), testcluster.Adapters(b, "file", "http", "queue"), testcluster.QueueServers)
	s.cluster = &takeoverStage{b: b, c: c}
	c.MustDeploy(b, fmt.Sprintf(`
hosts:
  intake: {clustered: true, failover: {max: 60, within: 1m, retry_after: 1m}}
receive_locations:
  files: {host: intake, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}, ordered: true, to: [queue]}
  orders: {host: intake, adapter: queue, endpoint: {%s}, ordered: true, to: [erp]}
send_ports:
  queue: {host: intake, adapter: queue, endpoint: {%s}}
  erp: {host: intake, adapter: http, endpoint: {url: %q}}
`, s.folder, broker.location, broker.port, server.URL), takeoverHost)
	return s
}

func (s *orderedStage) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	call := orderedCall{string(body), make(chan struct{})}
	select {
	case s.calls <- call:
	case <-r.Context().Done():
	}
	select {
	case <-call.answerCh:
	case <-r.Context().Done():
	}
}

// awaitCall returns the request with message n. Only its predecessor, which was in doubt, may come first.
func (s *orderedStage) awaitCall(ctx context.Context, n int) (orderedCall, error) {
	for {
		select {
		case call := <-s.calls:
			if call.body == strconv.Itoa(n) {
				return call, nil
			}
			if close(call.answerCh); call.body != strconv.Itoa(n-1) {
				return call, fmt.Errorf("got message %s, want %d", call.body, n)
			}
		case <-ctx.Done():
			return orderedCall{}, fmt.Errorf("wait for message %d: %w", n, ctx.Err())
		}
	}
}

// publish waits until the queue has one more message, and all of its replicas are current.
func (s *orderedStage) publish(ctx context.Context) error {
	s.sent++
	path := filepath.Join(s.folder, strconv.Itoa(s.sent))
	if err := testcluster.PutFile(path, []byte(strconv.Itoa(s.sent)), 0o600); err != nil {
		return err
	}
	_, err := s.cluster.c.WaitStatus(ctx, "the message is in the queue", func(st *api.Status) bool {
		left, _ := filepath.Glob(path)
		return len(left) == 0 && (s.broker.server != nil || isQueueRedundant(st))
	})
	return err
}

func (s *orderedStage) trial(cause string) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(s.cluster.b.Context(), 3*time.Minute)
	defer cancel()
	owner, err := s.cluster.ready(ctx, nil)
	if err := errors.Join(err, s.publish(ctx), s.publish(ctx)); err != nil {
		return 0, err
	}
	inFlight, err := s.awaitCall(ctx, s.sent-1)
	if err != nil {
		return 0, err
	}
	switch cause {
	case "runtime-killed":
		_, err = owner.SignalParts(syscall.SIGKILL, cluster.Runtime)
	case "plugin-killed":
		err = killAdapter(owner, "queue")
	default:
		s.broker.server.Kill(s.cluster.b)
	}
	if close(inFlight.answerCh); err != nil {
		return 0, err
	}
	if cause == "broker-restarted" {
		s.broker.server.Restart(s.cluster.b)
	}
	began := time.Now()
	next, err := s.awaitCall(ctx, s.sent)
	if err != nil {
		return 0, err
	}
	took := time.Since(began)
	close(next.answerCh)
	if cause == "broker-restarted" {
		return took, nil
	}
	// Restarts are delayed after repeated crashes, so each trial gets a new node.
	return took, errors.Join(owner.Kill(), owner.Start())
}

func isQueueRedundant(st *api.Status) (redundant bool) {
	for _, n := range st.Nodes {
		if n.QueueServer == nil || n.QueueServer.State != "running" {
			return false
		}
		for _, q := range n.QueueServer.Queues {
			if q.Name == "orders" {
				redundant = len(q.Holders) == len(st.Nodes) && len(q.Missing) == 0
			}
		}
	}
	return redundant
}
