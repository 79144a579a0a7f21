package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	amqp10 "github.com/Azure/go-amqp"
	"github.com/google/uuid"
	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// rabbit is a RabbitMQ broker, and the test's own connection to it.
type rabbit struct {
	s    *servers.Server
	conn *amqp.Connection
	// version is the major version. Version 3 supports AMQP 1.0 through a plugin, and version 4
	// natively.
	version int
}

func (r *rabbit) connect(t testing.TB) {
	t.Helper()
	var err error
	if r.conn, err = amqp.Dial("amqp://tester:secret@" + r.s.Address(0) + "/"); err != nil {
		t.Fatal(err)
	}
}

func (r *rabbit) restart(t testing.TB) {
	t.Helper()
	r.s.Restart(t)
	r.connect(t)
}

// isNative reports whether the broker speaks the protocol without a plugin.
func (r *rabbit) isNative(scheme string) bool { return scheme == "amqp" || r.version > 3 }

// channel opens a channel for the duration of the test.
func (r *rabbit) channel(t testing.TB) *amqp.Channel {
	t.Helper()
	ch, err := r.conn.Channel()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ch.Close() })
	return ch
}

// queue creates a queue and returns its name.
func (r *rabbit) queue(t testing.TB, args amqp.Table) string {
	t.Helper()
	name := "queue-" + uuid.NewString()
	if _, err := r.channel(t).QueueDeclare(name, true, false, false, false, args); err != nil {
		t.Fatal(err)
	}
	return name
}

func (r *rabbit) put(t testing.TB, queue string, m amqp.Publishing) {
	t.Helper()
	ch := r.channel(t)
	if err := ch.Confirm(false); err != nil {
		t.Fatal(err)
	}
	m.DeliveryMode = amqp.Persistent
	confirmed, err := ch.PublishWithDeferredConfirm("", queue, true, false, m)
	if err != nil || !confirmed.Wait() {
		t.Fatalf("publish: %v", err)
	}
}

// put10 is like put, but uses AMQP 1.0, whose headers the broker treats differently.
func (r *rabbit) put10(t testing.TB, queue string, m *amqp10.Message) {
	t.Helper()
	if r.version == 3 {
		r.put(t, queue, r.convert10(t, m))
	} else if err := r.send10(t, queue, m); err != nil {
		t.Fatal(err)
	}
}

// convert10 returns a message as the AMQP 1.0 plugin of version 3 stores it. Under load, the plugin can
// crash a session before or after it has queued the message. So a repeat must go to a scratch queue.
func (r *rabbit) convert10(t testing.TB, m *amqp10.Message) amqp.Publishing {
	t.Helper()
	scratch := r.queue(t, nil)
	await.Success(t, queuetest.WaitTimeout, func() error { return r.send10(t, scratch, m) })
	d := r.messages(t, scratch)[0]
	if _, err := r.channel(t).QueueDelete(scratch, false, false, false); err != nil {
		t.Fatal(err)
	}
	return amqp.Publishing{MessageId: d.MessageId, Type: d.Type, Priority: d.Priority, Headers: d.Headers, Body: d.Body}
}

func (r *rabbit) send10(t testing.TB, queue string, m *amqp10.Message) error {
	c, err := amqp10.Dial(t.Context(), "amqp://"+r.s.Address(0), &amqp10.ConnOptions{SASLType: amqp10.SASLTypePlain("tester", "secret")})
	if err != nil {
		return err
	}
	defer c.Close()
	s, err := c.NewSession(t.Context(), nil)
	if err != nil {
		return err
	}
	sender, err := s.NewSender(t.Context(), "/amq/queue/"+queue, nil)
	if err != nil {
		return err
	}
	m.Header = &amqp10.MessageHeader{Durable: true, Priority: 4}
	return sender.Send(t.Context(), m, nil)
}

// putAs sends a message with an ID, if it is not empty, and one header.
func (r *rabbit) putAs(t testing.TB, scheme, queue, id, header, value string, body []byte) {
	t.Helper()
	if scheme == "amqp" {
		r.put(t, queue, amqp.Publishing{MessageId: id, Headers: amqp.Table{header: value}, Body: body})
		return
	}
	m := &amqp10.Message{ApplicationProperties: map[string]any{header: value}, Data: [][]byte{body}}
	if id != "" {
		m.Properties = &amqp10.MessageProperties{MessageID: id}
	}
	r.put10(t, queue, m)
}

// messages returns the messages that no consumer holds, and leaves them in the queue.
func (r *rabbit) messages(t testing.TB, queue string) (all []amqp.Delivery) {
	t.Helper()
	ch, err := r.conn.Channel()
	if err != nil {
		t.Fatal(err)
	}
	defer ch.Close()
	for {
		d, ok, err := ch.Get(queue, false)
		if err != nil {
			t.Fatal(err)
		}
		if !ok {
			return all
		}
		all = append(all, d)
	}
}

func TestRabbitMQ(t *testing.T) { testRabbitMQ(t, 3) }

func TestRabbitMQ4(t *testing.T) { testRabbitMQ(t, 4) }

// testRabbitMQ runs in three phases. The conformance checks look for leaked goroutines, so nothing
// may run beside them. Then both versions continue side by side: first all tests that have their
// own queues and users, concurrently, and last those that load or disrupt the whole broker.
func testRabbitMQ(t *testing.T, version int) {
	if adaptertest.InSecondProcess() {
		for _, scheme := range amqpSchemes {
			t.Run(scheme+" receives", func(t *testing.T) { new(rabbit).receives(t, scheme) })
		}
		return
	}
	r := &rabbit{s: servers.Start(t, "rabbitmq", "START_TIMEOUT=300", fmt.Sprint("RABBITMQ=", version)), version: version}
	t.Cleanup(func() { r.s.Kill(t) }) // faster than a shutdown
	// The port opens during startup, when deleting a queue does not yet cancel its consumers.
	r.eval(t, `ok = rabbit:await_startup().`)
	r.addGuideUsers(t)
	r.connect(t)
	t.Cleanup(func() { r.conn.CloseDeadline(time.Now().Add(queuetest.WaitTimeout)) })
	// Most calls of the test's AMQP clients take no deadline, but they end with their connection.
	const phaseTimeout = 6 * time.Minute
	watchdog := time.AfterFunc(phaseTimeout, func() {
		t.Errorf("still running after %v; killing the broker to end the calls that wait for it", phaseTimeout)
		r.s.Kill(t)
	})
	defer watchdog.Stop()
	for _, scheme := range amqpSchemes {
		t.Run(scheme+" receives", func(t *testing.T) { r.receives(t, scheme) })
		t.Run(scheme+" sends", func(t *testing.T) { r.sends(t, scheme) })
	}
	watchdog.Stop() // while other tests run
	t.Parallel()
	watchdog.Reset(phaseTimeout)
	r.runIndependent(t)
	watchdog.Reset(phaseTimeout)
	for _, scheme := range amqpSchemes {
		t.Run(scheme+" refuses messages above the limit", func(t *testing.T) { r.refusesLarge(t, scheme) })
		t.Run(scheme+" nothing is in doubt while blocked", func(t *testing.T) { r.blocks(t, scheme) })
	}
	t.Run("without a login at every step", r.losesItsLoginAtEveryStep)
	t.Run("closes while blocked", r.closesWhileBlocked)
	t.Run("blocked at every step", r.isBlockedAtEveryStep)
	// A restart takes longer with every queue.
	r.eval(t, `[rabbit_amqqueue:delete(Q, false, false, <<"test">>) || Q <- rabbit_amqqueue:list()], ok.`)
	t.Run("no loss or duplicates when the broker dies", r.survivesRestart)
	if os.Getenv("FAIRLEAD_SOAK") != "" {
		t.Run("restarted at every step", func(t *testing.T) {
			r.diesAtEveryStep(t, func() { r.s.Stop(t) }, func() { r.restart(t) }, false)
		})
	}
}

var amqpSchemes = []string{"amqp", "amqp1"}

// runIndependent runs the tests that do not disturb each other. They mostly wait, so it does not
// use t.Parallel, which allows only one test per CPU.
func (r *rabbit) runIndependent(t *testing.T) {
	both := map[string]func(*testing.T, string){
		"carries the properties of a message":  r.carriesProperties,
		"keeps the properties from steps":      r.keepsStepProperties,
		"refuses queues that lose messages":    r.refusesLoss,
		"reports messages without an ID":       r.reportsMissingIDs,
		"resumes when its queue is recreated":  r.losesItsQueue,
		"refuses to send to a deleted queue":   r.losesItsTarget,
		"logs in with a changed password":      r.losesItsLogin,
		"requeues held messages when it stops": r.requeuesWhenPaused,
		"dead-letters suspended messages":      r.deadLettersWithReason,
		"retries within the delivery limit":    r.retriesWithoutRequeue,
		"narrows before the delivery limit":    r.narrowsBeforeTheDeliveryLimit,
		"reports the confirmation":             r.reportsConfirmation,
		"waits for room in a full queue":       r.waitsForRoom,
		"waits for its queue to be created":    r.isMissingAtFirst,
		"waits for room for dead letters":      r.waitsForDeadLetterRoom,
	}
	// The AMQP 1.0 plugin of version 3 cannot pass these.
	native := map[string]func(*testing.T, string){
		"keeps dead letters through searches": r.keepsDeadLettersThroughSearches, // it reports no delivery counts
		"refuses to read a stream":            r.refusesStream,                   // it hides a queue's type
		"warns of queues that discard":        r.warnsOfDiscards,                 // it hides a queue's arguments
		"waits for the write permission":      r.waitsForPermission,              // it disconnects without a reason
		"validates permissions":               r.validatesPermissions,            // it disconnects without a reason
		"reports an outage":                   r.reportsOutage,                   // its confirmations have no timeout
		"refuses a message above capacity":    r.refusesAboveCapacity,            // it hides a queue's arguments
		"composes messages":                   r.composes,                        // it drops headers
		"does not route by CC":                r.doesNotRouteByCC,                // it drops the header
	}
	tests := map[string]func(*testing.T){
		"refuses unroutable messages": r.refusesUnroutable,
		"keeps order while it stops":  r.keepsOrderWhileStopping,
		"has one active consumer":     r.hasOneActiveConsumer,
		"handles x-death headers":     r.handlesDeathHeaders,
		"validates order":             r.validatesOrder,
		"refuses sessions":            r.refusesSessions,
		"bridges AMQP 0-9-1":          r.bridges091,
		"answers requests":            r.answersRequests,
		"replies through an exchange": r.repliesThroughExchange,
		"chooses routing keys":        r.choosesRoutingKeys,
		"bridges between brokers":     r.bridgesBrokers,
	}
	for _, scheme := range amqpSchemes {
		for name, test := range both {
			tests[scheme+" "+name] = func(t *testing.T) { test(t, scheme) }
		}
		if r.isNative(scheme) {
			for name, test := range native {
				tests[scheme+" "+name] = func(t *testing.T) { test(t, scheme) }
			}
		}
	}
	if r.version > 3 { // 3.10 alters AMQP 1.0 messages, and has no consumer timeout per queue
		tests["bridges AMQP 1.0"] = r.bridges10
		tests["bridges between protocols"] = r.bridgesProtocols
		tests["reports undecodable messages"] = r.reportsUndecodable
		tests["reports why its channel closed"] = r.reportsConsumerTimeout
	}
	const atOnce = 12
	slots := make(chan struct{}, atOnce)
	var wg sync.WaitGroup
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			t.Run(name, tests[name])
		})
	}
	wg.Wait()
}

// eval evaluates Erlang expressions on the broker.
func (r *rabbit) eval(t testing.TB, format string, args ...any) {
	t.Helper()
	r.s.Control(t, "rabbitmq-eval", fmt.Sprintf(format, args...))
}

// user creates a user with the password "first" who may read every queue but not configure any.
func (r *rabbit) user(t testing.TB) (name string) {
	t.Helper()
	name = "partner-" + uuid.NewString()
	r.eval(t, `ok = rabbit_auth_backend_internal:add_user(<<%q>>, <<"first">>, <<"test">>).`, name)
	r.allowWrites(t, name, ".*")
	return name
}

func (r *rabbit) allowWrites(t testing.TB, user, pattern string) {
	t.Helper()
	r.eval(t, `ok = rabbit_auth_backend_internal:set_permissions(<<%q>>, <<"/">>, <<"^$">>, <<%q>>, <<".*">>, <<"test">>).`, user, pattern)
}

func (r *rabbit) setPassword(t testing.TB, user, password string) {
	t.Helper()
	r.eval(t, `ok = rabbit_auth_backend_internal:change_password(<<%q>>, <<%q>>, <<"test">>).`, user, password)
}

// properties returns the properties of an endpoint that connects through the proxy.
func (r *rabbit) properties(p *queuetest.Proxy, scheme string, more map[string]any) map[string]any {
	all := map[string]any{
		"broker": strings.Replace(p.URL(), "nats", scheme, 1), "user": "tester", "password": "secret", "timeout": "5s",
	}
	for name, value := range more {
		all[name] = value
	}
	return all
}

func (r *rabbit) receives(t *testing.T, scheme string) {
	adaptertest.Source(t, adaptertest.SourceCase{
		Adapter: queuetest.Adapter(), NameProperty: "file.name", Recalls: true, Concurrent: true, Ordered: true, Immutable: true,
		SecondProcess: true,
		New: func(t testing.TB) adaptertest.SourceFixture {
			cuts := adaptertest.NewProxy(t, r.s.Address(0))
			p := queuetest.NewProxy(t, cuts.Addr)
			queue, dead := r.queue(t, nil), r.queue(t, nil)
			names := map[string]string{} // by message ID
			return adaptertest.SourceFixture{
				Properties: r.properties(p, scheme, map[string]any{"user": "receiver", "queue": queue, "dead_letter_queue": dead, "retry_delay": "50ms"}),
				Put: func(t testing.TB, name string, content []byte) {
					t.Helper()
					id := uuid.NewString()
					names[id] = name
					r.putAs(t, scheme, queue, id, "Fairlead-Context-file.name", name, content)
				},
				// Messages that the adapter holds are invisible until it disconnects.
				Remaining: func(t testing.TB) []string {
					t.Helper()
					p.Refuse.Store(true)
					defer p.Refuse.Store(false)
					p.Cut()
					r.noConsumer(t, queue)
					left := []string{}
					for _, m := range r.messages(t, queue) {
						left = append(left, names[m.MessageId])
					}
					return left
				},
				Proxy: cuts,
				Down:  func(testing.TB) { p.Refuse.Store(true); p.Cut() },
				Up:    func(testing.TB) { p.Refuse.Store(false) },
			}
		},
	})
}

// noConsumer waits until the broker has noticed that a consumer is gone.
func (r *rabbit) noConsumer(t testing.TB, queue string) {
	t.Helper()
	ch := r.channel(t)
	await.Until(t, "the broker to notice that the consumer is gone", func() bool {
		q, err := ch.QueueDeclarePassive(queue, true, false, false, false, nil)
		if err != nil {
			t.Fatal(err)
		}
		return q.Consumers == 0
	})
}

func (r *rabbit) sends(t *testing.T, scheme string) {
	adaptertest.Sink(t, adaptertest.SinkCase{
		Adapter: queuetest.Adapter(), Concurrent: true, Context: map[string]string{"ftp.name": "Zoë\r\n.txt"}, DeliveryIDs: true,
		New: func(t testing.TB) adaptertest.SinkFixture {
			cuts := adaptertest.NewProxy(t, r.s.Address(0))
			p := queuetest.NewProxy(t, cuts.Addr)
			queue := r.queue(t, nil)
			return adaptertest.SinkFixture{
				Properties: r.properties(p, scheme, map[string]any{"user": r.portUser(scheme), "queue": queue}),
				Received: func(t testing.TB) []adaptertest.Received {
					t.Helper()
					var all []adaptertest.Received
					for _, m := range r.messages(t, queue) {
						all = append(all, adaptertest.Received{Name: m.RoutingKey, Content: m.Body})
					}
					return all
				},
				Proxy: cuts,
				Down:  func(testing.TB) { p.Refuse.Store(true); p.Cut() },
				Up:    func(testing.TB) { p.Refuse.Store(false) },
			}
		},
	})
}

func (r *rabbit) reportsConfirmation(t *testing.T, scheme string) {
	broker, queue := scheme+"://"+r.s.Address(0), r.queue(t, nil)
	s := queuetest.OpenSink(t, map[string]any{"broker": broker, "user": r.s.Info["user"], "password": r.s.Info["password"], "queue": queue})
	defer s.Close()
	m := queuetest.Message(queuetest.NewID(t), "x")
	err := s.Send(t.Context(), m)
	want := map[string]string{"amqp": "confirmed", "amqp1": "accepted"}[scheme]
	if address, answer := m.Answer(); err != nil || address != broker+", queue "+queue || answer != want {
		t.Errorf("reported %q and %q, %v; want the queue and %q", address, answer, err, want)
	}
}
