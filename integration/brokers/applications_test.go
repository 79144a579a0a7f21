package brokers

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func startCurrentFlow(t *testing.T, broker map[string]any, deployment string) flow {
	t.Helper()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "queue", "http", "steps"))
	return deployFlow(t, c, broker, deployment)
}

// startResponder answers requests with the result of a lookup, through a port that sends no headers.
func startResponder(t *testing.T, broker map[string]any, location, port string) flow {
	t.Helper()
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain")
		fmt.Fprint(w, "gold")
	}))
	t.Cleanup(service.Close)
	return startCurrentFlow(t, broker, fmt.Sprintf(`
receive_locations:
  in: {host: main, adapter: queue, endpoint: {BROKER, %s}, to: [lookup]}
send_ports:
  lookup: {host: main, adapter: http, endpoint: {url: %q, method: GET}, response_to: [out]}
  out: {host: main, adapter: queue, endpoint: {BROKER, headers: [], %s}}
`, location, service.URL, port))
}

func checkReply(t *testing.T, app *servers.Spring, client string, r servers.SpringRequest) {
	t.Helper()
	r.To, r.Body = "requests", "tier?"
	if got := app.Request(t, client, r); got != "gold" {
		t.Errorf("%+v: got the reply %q", r, got)
	}
}

func TestSpringRequestersShareAKafkaTopic(t *testing.T) {
	testcluster.Reserve(t)
	k := servers.StartKafka(t, 1)
	app := servers.StartSpring(t, k.Brokers[0])
	for _, topic := range []string{"requests", "answers", "tiers.de"} {
		k.CreateTopic(t, topic, 3, nil)
	}
	f := startResponder(t, k.Properties(), "topic: requests, consumer: fairlead",
		`reply_addresses: [answers], topic: "tiers.{{queue.header.code}}", destinations: ["tiers.*"]`)
	for partition := range 3 {
		checkReply(t, app, "kafka", servers.SpringRequest{ReplyTo: "answers", Partition: partition, Key: "same"})
	}

	// Records without a reply address choose their topic. A missing one holds up no other.
	for _, code := range []string{"xx", "de"} {
		k.Send(t, "requests", servers.KafkaRecord{Key: "customer-" + code, Value: "tier?", Headers: map[string]string{"code": code}})
	}
	awaitCommitted(t, k, 5, "fairlead")
	if got := k.Read(t, "tiers.de"); len(got) != 1 || got[0].Key != "customer-de" {
		t.Errorf("got %+v, want one record with its key", got)
	}
	f.CLI(t, f.Nodes[0]).AwaitOutput("tiers.xx", "status")
}

func TestSpringRequestersOnRabbitMQ(t *testing.T) {
	testcluster.Reserve(t)
	b := servers.Start(t, "rabbitmq")
	app := servers.StartSpring(t, b)
	for _, queue := range []string{"requests", "dead", "other"} {
		app.Declare(t, queue)
	}
	broker := map[string]any{"broker": "amqp://" + b.Address(0), "user": b.Info["user"], "password": b.Info["password"]}
	startResponder(t, broker, "queue: requests, dead_letter_queue: dead", `queue: other, reply_addresses: ["amq.*", "answers/*"]`)
	for _, address := range []string{"", "answers/shop", "answers/billing"} {
		checkReply(t, app, "rabbit", servers.SpringRequest{ReplyTo: address})
	}
}

func TestSpringRequesterOnArtemis(t *testing.T) {
	testcluster.Reserve(t)
	b := servers.StartArtemis(t)
	app := servers.StartSpring(t, b.Server)
	startResponder(t, b.Properties(), "queue: requests, dead_letter_queue: dead", `queue: other, reply_addresses: ["*-*-*-*-*"]`)
	checkReply(t, app, "jms", servers.SpringRequest{})
}

func folderWith(t *testing.T, name, content string) string {
	t.Helper()
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, name), []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return folder
}

func TestCamelSplitsAndForwards(t *testing.T) {
	testcluster.Reserve(t)
	b := servers.StartArtemis(t)
	app := servers.StartSpring(t, b.Server)
	app.StartSplitter(t, "copies", "lines")
	f := startCurrentFlow(t, b.Properties(), fmt.Sprintf(`
receive_locations:
  files: {host: main, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 1s}, to: [batches]}
  lines: {host: main, adapter: queue, endpoint: {BROKER, queue: lines, dead_letter_queue: dead}, to: [folder, named]}
send_ports:
  batches: {host: main, adapter: queue, endpoint: {BROKER, queue: batches, body: text}}
  folder: {host: main, adapter: file, endpoint: {FOLDER}}
  named: {host: main, adapter: queue, endpoint: {BROKER, queue: named, set_headers: {source: "{{filename}}"}}}
`, folderWith(t, "orders.csv", strings.Join(numbered(0, 5), "\n"))))
	app.Copy(t, "batches", "copies")
	awaitOnce(t, "the folder", 5, func() []string { return f.lines(t) })
	for _, m := range b.Connect(t, servers.Core).Receive(t, "named", 5) {
		if m.Properties["source"] != servers.Java("orders.csv") {
			t.Errorf("%s has lost its file name: %v", m.Text, m.Properties)
		}
	}
}

func TestJMSTextStaysTheSame(t *testing.T) {
	testcluster.Reserve(t)
	b := servers.StartArtemis(t)
	app := servers.StartSpring(t, b.Server)
	const document = `<?xml version="1.0" encoding="%s"?><name>Müller</name>`
	startCurrentFlow(t, b.Properties(), fmt.Sprintf(`
receive_locations:
  files: {host: main, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 1s}, to: [text]}
  in: {host: main, adapter: queue, endpoint: {BROKER, queue: in, dead_letter_queue: dead}, to: [text, bytes, json]}
send_ports:
  text: {host: main, adapter: queue, endpoint: {BROKER, queue: text, body: text}}
  bytes: {host: main, adapter: queue, endpoint: {BROKER, queue: bytes, body: bytes}}
  json: {host: main, adapter: queue, endpoint: {BROKER, queue: json}, steps: [{step: convert, with: {from: xml, to: json}}]}
`, folderWith(t, "order.xml", "\uFEFF"+fmt.Sprintf(document, "utf-8"))))
	if got := app.ParseXML(t, "text"); got != "Müller" {
		t.Errorf("Java reads %q", got)
	}
	for provider, encoding := range map[servers.JMSProvider]string{servers.Core: "ISO-8859-1", servers.Qpid: "UTF-16"} {
		j, text := b.Connect(t, provider), fmt.Sprintf(document, encoding)
		j.Send(t, "in", servers.JMSMessage{Text: text})
		for queue, want := range map[string]string{"text": text, "bytes": fmt.Sprintf(document, "UTF-8"), "json": `"Müller"`} {
			if got := j.Receive(t, queue, 1)[0].Body(); !strings.Contains(got, want) {
				t.Errorf("%s as %s: got %q, want %q", encoding, queue, got, want)
			}
		}
		j.Close(t)
	}
}
