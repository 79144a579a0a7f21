package queues

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// partner is an API. Until it is fixed, /picky fails the orders that start with "bad", and /slow does not answer.
type partner struct {
	fixedCh chan struct{}
	fix     func()

	mu       sync.Mutex
	accepted map[string][]string // by path
}

func (p *partner) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	if r.URL.Path == "/slow" {
		<-p.fixedCh
	}
	select {
	case <-p.fixedCh:
	default:
		if r.URL.Path == "/picky" && strings.HasPrefix(string(body), "bad") {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.accepted[r.URL.Path] = append(p.accepted[r.URL.Path], string(body))
}

// brokerQueue is a location's endpoint, and a way to publish to it.
type brokerQueue struct {
	endpoint string
	put      func(body string) error
}

// brokerFlow is a node that sends a queue's orders to a partner.
type brokerFlow struct {
	*site
	queue   brokerQueue
	partner *partner
	sent    int
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startBrokerFlow(t *testing.T, q brokerQueue, ports string) *brokerFlow {
	p := &partner{fixedCh: make(chan struct{}), accepted: map[string][]string{}}
	p.fix = sync.OnceFunc(func() { close(p.fixedCh) })
	server := httptest.NewServer(p)
	t.Cleanup(server.Close)
	s := newSite(t, testcluster.Start(t, 1, testcluster.Adapters(t, "http", "queue")))
	t.Cleanup(p.fix)
	s.deploy(fmt.Sprintf(`
hosts: {edi: {clustered: true}}
receive_locations:
  in: {host: edi, adapter: queue, endpoint: %s, to: [%s]}
send_ports:
  picky: {host: edi, adapter: http, endpoint: {url: %[3]s/picky}, retry: {attempts: 100, interval: 3s}}
  slow: {host: edi, adapter: http, endpoint: {url: %[3]s/slow, timeout: 5m}}
  archive: {host: edi, adapter: http, endpoint: {url: %[3]s/archive}}
`, q.endpoint, ports, server.URL))
	return &brokerFlow{site: s, queue: q, partner: p}
}

// publish adds n orders, of which every tenth is bad.
func (f *brokerFlow) publish(n int) {
	for range n {
		kind := "good"
		if f.sent%10 == 5 {
			kind = "bad"
		}
		must(f.t, f.queue.put(fmt.Sprint(kind, f.sent)))
		f.sent++
	}
}

// awaitOrders waits until a port has delivered n orders, each of them once.
func (f *brokerFlow) awaitOrders(port string, n int) {
	f.t.Helper()
	await.Success(f.t, testcluster.Timeout, func() error {
		f.partner.mu.Lock()
		defer f.partner.mu.Unlock()
		all := f.partner.accepted["/"+port]
		if distinct := len(slices.Compact(slices.Sorted(slices.Values(all)))); len(all) != n || distinct != n {
			return fmt.Errorf("%s has %d orders, %d of them distinct; want %d", port, len(all), distinct, n)
		}
		return nil
	})
}

func (f *brokerFlow) awaitLocation(what string, holds func(api.LocationStatus) bool) {
	f.t.Helper()
	f.AwaitStatus(f.t, what, func(status *api.Status) bool { return slices.ContainsFunc(status.ReceiveLocations, holds) })
}

func (f *brokerFlow) awaitBlocked() {
	f.t.Helper()
	f.awaitLocation("the location reports its limit", func(l api.LocationStatus) bool {
		return strings.Contains(l.LastError, "messages are waiting for send port")
	})
}

// awaitBacklog waits until the location and a port count n messages. AMQP 1.0 has no way to ask.
func (f *brokerFlow) awaitBacklog(port string, n int) {
	f.t.Helper()
	unknown := strings.Contains(f.queue.endpoint, "amqp1:")
	f.AwaitStatus(f.t, fmt.Sprint("a backlog of ", n), func(s *api.Status) bool {
		l := s.ReceiveLocations[0]
		agrees := slices.ContainsFunc(s.SendPorts, func(p api.PortStatus) bool { return p.Name == port && p.Waiting == l.Undelivered })
		return agrees && l.BacklogUnknown == unknown && (unknown || l.Undelivered == n)
	})
}

// finish fixes the partner, and checks that the ports get every order once.
func (f *brokerFlow) finish(ports ...string) {
	f.t.Helper()
	f.partner.fix()
	f.awaitOrders(ports[0], f.sent)
	f.awaitLocation("every order is settled", func(l api.LocationStatus) bool { return l.InFlight+l.Settling == 0 })
	for _, port := range ports {
		f.awaitOrders(port, f.sent)
	}
}

func testWindow(t *testing.T, newQueue func(*testing.T) brokerQueue) {
	t.Run("bad messages", func(t *testing.T) {
		t.Parallel()
		f := startBrokerFlow(t, newQueue(t), "picky")
		f.publish(500)
		f.awaitOrders("picky", 450)
		f.run("host stop edi")
		f.awaitLocation("the location has stopped", func(l api.LocationStatus) bool { return l.InFlight == 0 })
		f.run("host start edi")
		f.finish("picky")
	})
	t.Run("slow port", func(t *testing.T) {
		t.Parallel()
		f := startBrokerFlow(t, newQueue(t), "slow, archive")
		f.publish(1100)
		f.awaitBlocked()
		f.awaitOrders("archive", 1000)
		f.awaitBacklog("slow", 1100)
		f.finish("slow", "archive")
		f.awaitBacklog("slow", 0)
	})
}

func TestJetStreamWindow(t *testing.T) {
	t.Parallel()
	testWindow(t, func(t *testing.T) brokerQueue {
		broker, err := natsd.Start(natsd.Config{Dir: t.TempDir()})
		must(t, err)
		t.Cleanup(broker.Stop)
		js := testserver.ConnectJetStream(t, broker.URL())
		_, err = js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "orders"})
		must(t, err)
		return brokerQueue{fmt.Sprintf("{broker: %q, stream: orders, consumer: c}", broker.URL()), func(body string) error {
			_, err := js.Publish(t.Context(), "orders", []byte(body))
			return err
		}}
	})
}

func newKafkaQueue(t *testing.T) brokerQueue {
	return newKeyedKafkaQueue(t, func(string) []byte { return nil })
}

func newKeyedKafkaQueue(t *testing.T, key func(body string) []byte) brokerQueue {
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	must(t, err)
	t.Cleanup(broker.Close)
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...), kgo.ProducerLinger(0))
	must(t, err)
	t.Cleanup(producer.Close)
	return brokerQueue{fmt.Sprintf(`{broker: "kafka://%s", topic: orders, consumer: c}`, broker.ListenAddrs()[0]), func(body string) error {
		return producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Key: key(body), Value: []byte(body)}).FirstErr()
	}}
}

func TestKafkaWindow(t *testing.T) {
	t.Parallel()
	testWindow(t, newKafkaQueue)
	t.Run("versions behind a bad one", func(t *testing.T) {
		t.Parallel()
		f := startBrokerFlow(t, newKeyedKafkaQueue(t, func(body string) []byte { return []byte(body[len(body)-1:]) }), "picky")
		f.publish(500) // all bad orders have the key 5
		f.awaitOrders("picky", 450)
		f.finish("picky")
	})
	t.Run("uncommitted records", func(t *testing.T) {
		t.Parallel()
		f := startBrokerFlow(t, newKafkaQueue(t), "picky")
		f.publish(1100)
		f.awaitBlocked()
		f.finish("picky")
	})
}

// newRabbitQueue declares a queue that is named after the test.
func newRabbitQueue(t *testing.T, server *testserver.Server, scheme string, arguments amqp.Table) brokerQueue {
	conn, err := amqp.Dial("amqp://tester:secret@" + server.Address(0) + "/")
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	ch, err := conn.Channel()
	must(t, err)
	name := strings.ReplaceAll(t.Name(), "/", "-")
	_, err = ch.QueueDeclare(name, true, false, false, false, arguments)
	must(t, err)
	endpoint := fmt.Sprintf(`{broker: "%s://%s", user: tester, password: secret, queue: %s, allow_loss: true}`, scheme, server.Address(0), name)
	return brokerQueue{endpoint, func(body string) error {
		return ch.Publish("", name, true, false, amqp.Publishing{MessageId: body, Body: []byte(body)})
	}}
}

func TestRabbitMQWindow(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"3", "4"} {
		t.Run(version, func(t *testing.T) {
			server := testserver.Start(t, "rabbitmq", "START_TIMEOUT=300", "RABBITMQ="+version)
			for _, scheme := range []string{"amqp", "amqp1"} {
				for _, kind := range []string{"classic", "quorum"} {
					t.Run(scheme+"-"+kind, func(t *testing.T) {
						t.Parallel()
						testWindow(t, func(t *testing.T) brokerQueue {
							return newRabbitQueue(t, server, scheme, amqp.Table{"x-queue-type": kind})
						})
					})
				}
			}
			t.Run("single active consumer", func(t *testing.T) {
				t.Parallel()
				arguments := amqp.Table{"x-queue-type": "quorum", "x-single-active-consumer": true}
				f := startBrokerFlow(t, newRabbitQueue(t, server, "amqp", arguments), "slow, archive")
				f.publish(100)
				f.awaitBlocked()
				f.finish("slow", "archive")
			})
		})
	}
}
