package bench

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// roundTrip sends files to a server, and then receives them from it. The send row includes reading
// the files from a folder, and the receive row includes a discard port.
type roundTrip struct {
	// send and receive start with the adapter's name. One of them may be empty.
	send, receive string
	// together means that both directions run at the same time, and share a row.
	together bool
	// queueServers starts the embedded queue server.
	queueServers bool
	// kib is the large size of a single message.
	kib int
	// serve starts the server, and returns the keys of the port and of the location.
	serve func(b *testing.B) (port, location string)
}

const (
	onRequest = ", schedule: {every: 1h}"
	login     = "user: tester, password: secret"
)

func endpoint(format string, args ...any) string {
	return "endpoint: {" + fmt.Sprintf(format, args...) + "}"
}

func folderEndpoints(properties, noWait string) (port, location string) {
	return endpoint("%s", properties), endpoint("%s, %s", properties, noWait) + onRequest
}

func roundTrips() []roundTrip {
	all := []roundTrip{
		{send: "discard", kib: 5000, serve: func(*testing.B) (string, string) { return endpoint(""), "" }},
		{send: "discard with two steps", kib: 3000, serve: func(*testing.B) (string, string) {
			return "steps: [{step: extract, with: {format: hl7}}, {step: charset, with: {line_endings: crlf}}]", ""
		}},
		{send: "smtp", receive: "pop3", kib: 1000, serve: serveMail(0)},
		{send: "smtp", receive: "imap", kib: 1000, serve: serveMail(2)},
		{send: "sql", receive: "sql", kib: 500, serve: servePostgres},
		{send: "file", receive: "http-poll", kib: 1000, serve: serveFolderAsJSON},
		{send: "http", receive: "http", together: true, kib: 1000, serve: func(b *testing.B) (string, string) {
			address := testhttp.ListenAddress(b)
			return endpoint(`url: "http://%s/in"`, address), endpoint("listen: %q, path: /in, auth: none", address)
		}},
		{send: "mllp", receive: "mllp", together: true, kib: 1000, serve: func(b *testing.B) (string, string) {
			address := testhttp.ListenAddress(b)
			return endpoint("address: %q, tls: none", address), endpoint("listen: %q, auth: none", address)
		}},
		{send: "as2", receive: "as2", together: true, kib: 1000, serve: serveAS2},
		{send: "queue jetstream", receive: "queue jetstream", kib: 1000, serve: func(b *testing.B) (string, string) {
			broker := fmt.Sprintf(`broker: "nats://%s", %s, stream: OUT`, testserver.StartBroker(b).Address(0), login)
			return endpoint("%s, subject: out.x", broker), endpoint("%s, consumer: bench", broker)
		}},
		{send: "queue embedded", receive: "queue embedded", queueServers: true, kib: 90, serve: func(*testing.B) (string, string) {
			both := endpoint(`broker: "embedded:", queue: bench`)
			return both, both
		}},
		{send: "queue kafka", receive: "queue kafka", kib: 90, serve: serveKafka},
		{send: "queue rabbitmq", receive: "queue rabbitmq", kib: 1000, serve: serveRabbitMQ},
	}
	for _, adapter := range []string{"file", "ftp", "sftp", "smb"} {
		all = append(all, roundTrip{send: adapter, receive: adapter, kib: 5000, serve: func(b *testing.B) (string, string) {
			properties, _ := testserver.ServeFolders(b, adapter)("bench")
			return folderEndpoints(properties, completeFiles)
		}})
	}
	noWait := map[string]string{"s3": "stable_for: 0s", "azureblob": completeFiles}
	for _, adapter := range servers.ObjectAdapters {
		all = append(all, roundTrip{send: adapter, receive: adapter, kib: 5000, serve: func(b *testing.B) (string, string) {
			store := servers.StartObjectStore(b, adapter)
			return folderEndpoints(store.Endpoint(store.Address(0), "bench"), noWait[adapter])
		}})
	}
	return all
}

// serveMail lets Dovecot serve the emails that Exim stores. offset selects Dovecot's port.
func serveMail(offset int) func(*testing.B) (string, string) {
	return func(b *testing.B) (string, string) {
		exim := testserver.Start(b, "exim")
		dovecot := testserver.Start(b, "dovecot", "MAILDIR=maildir:"+exim.Data)
		return endpoint("address: %q, tls: none, from: a@example.org, to: b@example.org, subject: order", exim.Address(0)),
			endpoint("address: %q, %s", dovecot.Address(offset), login) + onRequest
	}
}

func servePostgres(b *testing.B) (port, location string) {
	address := testserver.Start(b, "postgres").Address(0)
	db, err := pgx.Connect(b.Context(), "postgres://tester:secret@"+address+"/postgres?sslmode=disable")
	mustSucceed(b, err)
	defer db.Close(b.Context())
	_, err = db.Exec(b.Context(), sqlTables)
	mustSucceed(b, err)
	database := fmt.Sprintf("driver: postgres, address: %q, database: postgres, %s", address, login)
	const insert = "INSERT INTO outbox (aggregatetype, aggregateid, type, payload) VALUES ('order', '1', 'new', :content)"
	return endpoint("%s, statement: %q, parameters: {content: body}, types: {content: binary}", database, insert),
		endpoint("%s, outbox: outbox", database) + ", ordered: false" + onRequest
}

// serveFolderAsJSON has one record for each file that the port has written since the last request.
func serveFolderAsJSON(b *testing.B) (port, location string) {
	dir := b.TempDir()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		var records []string
		files, _ := filepath.Glob(filepath.Join(dir, "[^.]*"))
		for _, file := range files {
			content, err := os.ReadFile(file)
			if err := errors.Join(err, os.Remove(file)); err != nil {
				b.Error(err)
			}
			records = append(records, fmt.Sprintf(`{"id": %q, "text": %q}`, filepath.Base(file), content))
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, "[%s]", strings.Join(records, ","))
	}))
	b.Cleanup(server.Close)
	return endpoint("directory: %q", dir), endpoint("url: %q, records: $, key: [id]", server.URL) + onRequest
}

func serveAS2(b *testing.B) (port, location string) {
	key, certificate, err := certificates.NewIdentity("bench", time.Now().AddDate(1, 0, 0))
	dir, address := b.TempDir(), testhttp.ListenAddress(b)
	mustSucceed(b, errors.Join(err, os.WriteFile(filepath.Join(dir, "key"), key, 0o600), os.WriteFile(filepath.Join(dir, "certificate"), certificate, 0o600)))
	identity := fmt.Sprintf(`identity: "${file:%s/key}"`, dir)
	trust := fmt.Sprintf(`certificates: "${file:%s/certificate}"`, dir)
	return endpoint(`url: "http://%s", id: A, %s, partner: {id: B, %s}`, address, identity, trust),
		endpoint("listen: %q, id: B, %s, partners: [{id: A, %s}]", address, identity, trust)
}

func serveKafka(b *testing.B) (port, location string) {
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(kafkaPartitions, "bench"))
	mustSucceed(b, err)
	b.Cleanup(broker.Close)
	topic := fmt.Sprintf(`broker: "kafka://%s", topic: bench`, broker.ListenAddrs()[0])
	return endpoint("%s", topic), endpoint("%s, consumer: bench", topic)
}

func serveRabbitMQ(b *testing.B) (port, location string) {
	address := testserver.Start(b, "rabbitmq", "START_TIMEOUT=300").Address(0)
	conn, err := amqp.Dial("amqp://tester:secret@" + address + "/")
	mustSucceed(b, err)
	defer conn.Close()
	channel, err := conn.Channel()
	mustSucceed(b, err)
	for _, name := range []string{"bench", "dead"} {
		_, err := channel.QueueDeclare(name, true, false, false, false, nil)
		mustSucceed(b, err)
	}
	queue := fmt.Sprintf(`broker: "amqp://%s", %s, queue: bench`, address, login)
	return endpoint("%s", queue), endpoint("%s, dead_letter_queue: dead", queue)
}

func adapterScenarios() (all []scenario) {
	for _, t := range roundTrips() {
		for _, s := range []scenario{{large: 100, unit: "messages"}, {large: t.kib, unit: "KiB"}} {
			for _, name := range t.rows() {
				s.rows = append(s.rows, "adapter "+name+", "+s.unit)
			}
			s.start = func(b *testing.B, rng *rand.Rand) func(int) []usage { return t.start(b, rng, s.unit == "KiB") }
			all = append(all, s)
		}
	}
	return all
}

func (t roundTrip) rows() []string {
	switch {
	case t.receive == "":
		return []string{t.send + " send"}
	case t.together:
		return []string{t.send + " send and receive"}
	case t.send != t.receive:
		return []string{t.send + " send for " + t.receive, t.receive + " receive"}
	}
	return []string{t.send + " send", t.receive + " receive"}
}

const sendDeployment = `
hosts: {h: {clustered: true}}
send_ports:
  send: {host: h, adapter: %s, %s}
  end: {host: h, adapter: discard}
receive_locations:
  feed: {host: h, adapter: file, endpoint: {directory: %q, %s}, schedule: {every: 1h}, to: [send]}
`

// start deploys the round trip. With single, the size is that of one message, in KiB.
func (t roundTrip) start(b *testing.B, rng *rand.Rand, single bool) func(n int) []usage {
	port, location := t.serve(b)
	sender, _, _ := strings.Cut(t.send, " ")
	receiver, _, _ := strings.Cut(t.receive, " ")
	installed := []string{"file", "discard", sender, receiver}
	if strings.HasPrefix(port, "steps:") {
		installed = append(installed, "steps")
	}
	options := []testcluster.Option{testcluster.Adapters(b, installed...)}
	if t.queueServers {
		options = append(options, testcluster.QueueServers)
	}
	node := startFedNode(b, options...)
	deployment := fmt.Sprintf(sendDeployment, sender, port, node.feed, completeFiles)
	last := "send"
	if t.receive != "" {
		last = "end"
		deployment += fmt.Sprintf("  receive: {host: h, adapter: %s, %s, to: [end]}\n", receiver, location)
	}
	node.MustDeploy(b, deployment, "h")
	return func(n int) []usage {
		messages, kib := n, 1
		if single {
			messages, kib = 1, n
		}
		node.fill(rng, messages, kib)
		used := t.measure(node)
		node.checkBytes(last)
		return used
	}
}

func (t roundTrip) measure(node *fedNode) []usage {
	send := func() { node.deliver("feed", "send") }
	if t.receive == "" {
		return []usage{node.usage(send)}
	}
	if t.together {
		return []usage{node.usage(func() {
			send()
			node.await("every message to be received", func() bool { return node.hasSentAll("end") })
		})}
	}
	node.command("receive", api.LocationStop)
	return []usage{node.usage(send), node.usage(func() {
		node.command("receive", api.LocationStart)
		node.deliver("receive", "end")
	})}
}
