package tracking

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// fileTransfer returns the steps of a file that is delivered to one port. Its name has no digits.
func fileTransfer(n int) []Entry {
	letters := []byte(fmt.Sprintf("%07d", n))
	for i := range letters {
		letters[i] += 'q' - '0'
	}
	id, name, now := uuid.Must(uuid.NewV7()).String(), "order-"+string(letters)+".xml", time.Now().UTC().Format(time.RFC3339Nano)
	parts := []apitypes.Checksum{{Size: 10240, SHA256: fmt.Sprintf("%x", sha256.Sum256(letters))}}
	steps := []Entry{
		{Kind: Received, Size: 10240, Facts: Facts{Parts: parts}, Context: map[string]string{
			"sftp.name": name, "sftp.path": name, "sftp.directory": "/in/orders", "sftp.size": "10240", "sftp.modified": now,
			"fairlead.id": id, "fairlead.location": "orders", "fairlead.received_at": now,
		}},
		{Kind: Routed, Port: "erp"},
		{Kind: Sent, Port: "erp", Attempt: 1, Text: WrittenPrefix + "/out/" + id + ".xml", Facts: Facts{Receipt: &apitypes.DeliveryReceipt{
			Deployment: 12, Address: "ftp://erp.example:21", Answer: "226 Transfer complete", Parts: parts, Evidence: apitypes.EvidenceAnswered,
		}}},
		{Kind: Settled, Facts: Facts{Decision: &Decision{End: apitypes.OutcomeDelivered, Finished: []string{"erp"}}}},
	}
	for i := range steps {
		st := &steps[i]
		st.Message, st.Location, st.Node, st.Name, st.Key = id, "orders", "node-a", name, name+"|10240|"+now
	}
	return steps
}

// BenchmarkSearch searches 250,000 messages.
func BenchmarkSearch(b *testing.B) {
	const count = 250_000
	w := newWorld(b, func(c *Config) { c.Now, c.MaxBytes = time.Now, 1<<30 })
	var wanted Entry
	for n := range count {
		steps := fileTransfer(n)
		if n == 4711 {
			wanted = steps[0]
		}
		for _, st := range steps {
			w.Note(st)
		}
		if n%500 == 0 {
			w.settle()
		}
	}
	w.settle()
	st := w.Stats()
	if st.Steps != 4*count {
		b.Fatalf("got %+v", st)
	}
	for _, c := range []struct {
		name  string
		query Query
		want  int
	}{
		{"rare word", Query{Search: wanted.Name[6:13]}, 1},
		{"two words", Query{Search: "order " + wanted.Name[6:13]}, 1},
		{"common word", Query{Search: "order", Limit: 1000}, 1000},
		{"number in timestamps", Query{Search: time.Now().Format("2006")}, 0},
		{"ID prefix", Query{Search: wanted.Message[:30]}, 1},
		{"checksum", Query{Search: wanted.Parts[0].SHA256}, 1},
		{"without checksum", Query{WithoutChecksum: true}, 0},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				if got, _, err := w.Query(soon(b), c.query); err != nil || len(got) != c.want {
					b.Fatalf("%d records, %v", len(got), err)
				}
			}
			b.ReportMetric(float64(st.Bytes)/count, "disk-B/message")
		})
	}
}

// BenchmarkIndex measures the writer's work for the text index of one message.
func BenchmarkIndex(b *testing.B) {
	var payloads [][]byte
	for _, st := range fileTransfer(1) {
		payloads = append(payloads, appendFrame(nil, &st)[frameHeader:])
	}
	x := indexer{arrivals: map[string]int64{}}
	b.ReportAllocs()
	for b.Loop() {
		x.index = x.index[:0]
		for _, payload := range payloads {
			x.add(payload, 1)
		}
	}
	b.ReportMetric(float64(len(x.index)), "index-B/message")
}
