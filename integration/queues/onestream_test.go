package queues

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// Each part enters the stream three times: directly, through a backup port and as a claim. One
// location reads all copies, and sends them through the stream again.
const oneStream = `
hosts: {h: {clustered: true}}
receive_locations:
  in:
    host: h
    adapter: file
    endpoint: {directory: DIR/in, stable_for: 0s}
    schedule: {every: 100ms}
    steps: [{step: split, with: {format: lines}}]
    track: content
    to: [direct, failing, claimed, ids]
  first: {host: h, adapter: queue, endpoint: {STREAM, subject: "first.*", consumer: first}, claims: contents, to: [again]}
  second: {host: h, adapter: queue, endpoint: {STREAM, subject: second, consumer: second}, to: [out]}
  contents: {host: h, adapter: file, endpoint: {directory: DIR/claims, stable_for: 0s}}
send_ports:
  direct: {host: h, adapter: queue, endpoint: {STREAM, subject: first.direct}}
  failing: {host: h, adapter: file, endpoint: {directory: DIR/ids, name: "{{fairlead.id}}{{custom.missing}}"}, backup: spare}
  spare: {host: h, adapter: queue, endpoint: {STREAM, subject: first.spare}}
  claimed: {host: h, adapter: queue, endpoint: {STREAM, subject: first.claimed}, claim_check: {port: store, above: 1024}}
  store: {host: h, adapter: file, endpoint: {directory: DIR/claims, name: "{{fairlead.id}}"}}
  again: {host: h, adapter: queue, endpoint: {STREAM, subject: second}}
  ids: {host: h, adapter: file, endpoint: {directory: DIR/ids, name: "{{fairlead.part}}_{{fairlead.parent_id}}", if_exists: replace}}
  out: {host: h, adapter: file, endpoint: {directory: DIR/out, name: "{{queue.origin.part}}-{{filename}}_{{fairlead.id}}"}}
`

func TestEveryDeliveryThroughOneStreamArrivesWithItsName(t *testing.T) {
	t.Parallel()
	s := newSite(t, testcluster.Start(t, 1, testcluster.Adapters(t, "file", "queue", "steps")), "in", "out", "ids", "claims")
	s.MustDeploy(t, strings.NewReplacer("DIR", s.Dir, "STREAM", startStream(t, "first.*", "second")).Replace(oneStream), "h")
	s.write("in/batch.txt", strings.Repeat(strings.Repeat("x", 2000)+"\n", 2))
	const one, two = "1-batch-000001.txt", "2-batch-000002.txt"
	s.awaitNames("out", one, one, one, two, two, two)
	resend := "message resend " + s.awaitNames("ids", "1", "2")[1] + " --to direct"
	s.run(resend)
	s.run(resend)
	s.awaitNames("out", one, one, one, one, one, two, two, two, two, two)
}

// startStream starts a broker and returns the endpoint properties of its stream.
func startStream(t *testing.T, subjects ...string) string {
	t.Helper()
	broker, err := natsd.Start(natsd.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Stop)
	nc, err := nats.Connect(broker.URL(), nats.Timeout(await.Limit))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	js, err := nc.JetStream(nats.MaxWait(await.Limit))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := js.AddStream(&nats.StreamConfig{Name: "ORDERS", Subjects: subjects}); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("broker: %q, stream: ORDERS", broker.URL())
}

// awaitNames waits until a directory has exactly one file NAME_ID for each name, and returns the IDs.
func (s *site) awaitNames(directory string, want ...string) (ids []string) {
	s.t.Helper()
	await.Success(s.t, testcluster.Timeout, func() error {
		files, err := os.ReadDir(filepath.Join(s.Dir, directory))
		names := make([]string, len(files))
		ids = make([]string, len(files))
		for i, file := range files {
			names[i], ids[i], _ = strings.Cut(file.Name(), "_")
		}
		if err == nil && !slices.Equal(names, want) {
			return fmt.Errorf("%s has %q, want %q", directory, names, want)
		}
		return err
	})
	return ids
}
