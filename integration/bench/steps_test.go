package bench

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// stepsBench is a node with a location that splits files.
type stepsBench struct {
	c       *testcluster.Cluster
	in, dir string
	files   int
}

// newStepsBench deploys the location. split has the step's settings, and port those of the port.
func newStepsBench(b *testing.B, split, track, port string) *stepsBench {
	b.Helper()
	s := &stepsBench{c: testcluster.Start(b, 1), in: b.TempDir(), dir: b.TempDir()}
	s.c.MustDeploy(b, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations:
  in:
    host: h
    adapter: file
    endpoint: {directory: %q, stable_for: 0s}
    schedule: {every: %s}
    track: %s
    steps: [{step: split, with: {%s}}]
    to: [out]
send_ports:
  out: {host: h, max_in_flight: %d, %s}
`, s.in, manualPolling, track, split, queueWindow, port), "h")
	return s
}

// write creates a file with numbered records, and returns its path.
func (s *stepsBench) write(b *testing.B, head, record, tail string, records int) string {
	b.Helper()
	f, err := os.CreateTemp(s.dir, "")
	if err != nil {
		b.Fatal(err)
	}
	w := bufio.NewWriterSize(f, 1<<20)
	fmt.Fprint(w, head)
	for i := range records {
		fmt.Fprintf(w, record, i)
	}
	fmt.Fprint(w, tail)
	if err := errors.Join(w.Flush(), f.Close()); err != nil {
		b.Fatal(err)
	}
	return f.Name()
}

// deliver returns the time from a poll until the file has left the source.
func (s *stepsBench) deliver(b *testing.B, file string) time.Duration {
	b.Helper()
	s.files++
	if err := os.Link(file, filepath.Join(s.in, fmt.Sprint("batch-", s.files))); err != nil {
		b.Fatal(err)
	}
	prepareMachine(b, 0)
	began := time.Now()
	if err := poll(s.c, "in")(b.Context()); err != nil {
		b.Fatal(err)
	}
	testcluster.AwaitEmpty(b, s.in, 10*time.Minute)
	return time.Since(began)
}

// BenchmarkStepsSplitIntoJetStream splits a CSV file and delivers each record exactly once, with
// and without a history for each.
func BenchmarkStepsSplitIntoJetStream(b *testing.B) {
	const records = 100_000
	for _, track := range []string{"headers", "none"} {
		b.Run("track-"+track, func(b *testing.B) {
			server := testserver.Start(b, "nats")
			out := createStream(b, server, "OUT")
			s := newStepsBench(b, "format: csv", track, fmt.Sprintf(
				`adapter: queue, endpoint: {broker: "nats://%s", user: tester, password: secret, stream: OUT, subject: OUT.x}`, server.Address(0)))
			const head, record = "id,account,amount,currency,reference\n", "%d,DE89370400440532013000,1234.56,EUR,Invoice 2024-0001 for spare parts\n"
			s.deliver(b, s.write(b, head, record, "", 1)) // starts the step's process
			file, spent := s.write(b, head, record, "", records), newCosts(b, server, s.c)
			var took time.Duration
			for b.Loop() {
				spent.count("", func() { took += s.deliver(b, file) })
			}
			if info, err := out.Info(b.Context()); err != nil || info.State.Msgs != uint64(1+b.N*records) {
				b.Fatalf("the stream has %+v, error %v; want %d messages", info, err, 1+b.N*records)
			}
			spent.report(b, b.N*records)
			b.ReportMetric(float64(b.N*records)/took.Seconds(), "records/s")
			b.ReportMetric(0, "ns/op")
		})
	}
}

func createStream(b *testing.B, s *testserver.Server, name string) jetstream.Stream {
	b.Helper()
	nc, err := nats.Connect("nats://"+s.Address(0), nats.UserInfo("tester", "secret"))
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(nc.Close)
	js, err := jetstream.New(nc)
	if err != nil {
		b.Fatal(err)
	}
	stream, err := js.CreateStream(b.Context(), jetstream.StreamConfig{Name: name, Subjects: []string{name + ".x"}})
	if err != nil {
		b.Fatal(err)
	}
	return stream
}

// BenchmarkStepsSplitOneGiB reports the peak resident memory of the runtime and all its plugins
// while they split an XML file into orders of 8 KiB, and deliver those to a discard port.
func BenchmarkStepsSplitOneGiB(b *testing.B) {
	const size = 1 << 30
	s := newStepsBench(b, "format: xml", "headers", "adapter: discard, endpoint: {}")
	order := `<Order id="%d">` + strings.Repeat(`<Line sku="A-1001"><Text>Spare part, stainless steel, 12 mm, box of 50</Text><Quantity>3</Quantity><Price>12.50</Price></Line>`, 64) + "</Order>\n"
	s.deliver(b, s.write(b, "<Orders>", order, "</Orders>", 1)) // starts the step's process
	file, idle := s.write(b, "<Orders>", order, "</Orders>", size/len(order)), memory(b, s.c)
	stop := watchMemory(b, s.c)
	var took time.Duration
	for b.Loop() {
		took += s.deliver(b, file)
	}
	b.ReportMetric(stop()-idle, "MiB-above-idle")
	b.ReportMetric(idle, "idle-MiB")
	b.ReportMetric(float64(b.N*size>>20)/took.Seconds(), "MiB/s")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkStepsExtract moves XML messages of 1 KiB between two streams, with and without extract.
func BenchmarkStepsExtract(b *testing.B) {
	const rounds = 3
	lines := strings.Repeat(`<Line sku="A-1001"><Text>Spare part, stainless steel, 12 mm</Text><Quantity>3</Quantity><Price>12.50</Price></Line>`, 8)
	content := []byte(`<?xml version="1.0"?><Order xmlns="urn:acme"><Customer>ACME</Customer>` + lines + "</Order>")
	ways := []*queueBench{
		newQueueBenchWith(b, 1, "steps: [{step: extract, with: {format: xml, properties: {customer: /*/Customer}}}]"),
		newQueueBenchWith(b, 1, ""),
	}
	var took [2][]time.Duration
	for _, q := range ways {
		q.content = content
		q.ours(b) // starts the step's process
		q.costs = newCosts(b, q.server, q.cluster)
	}
	for b.Loop() {
		for round := range 2 * rounds {
			way := (round + round/2) % 2
			q := ways[way]
			q.costs.count([]string{"", "without-"}[way], func() { took[way] = append(took[way], q.ours(b)) })
		}
	}
	var rates [2]float64
	for way, q := range ways {
		slices.Sort(took[way])
		rates[way] = float64(queueRound(b)) / took[way][len(took[way])/2].Seconds()
		q.costs.report(b, len(took[way])*queueRound(b))
	}
	b.ReportMetric(rates[0], "msgs/s")
	b.ReportMetric(rates[1], "without-msgs/s")
	b.ReportMetric(rates[0]/rates[1], "ratio-to-without")
	b.ReportMetric(0, "ns/op")
}
