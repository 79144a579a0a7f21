package node

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/web"
)

// cpuTime returns the processor time that the process uses while it runs work.
func cpuTime(b *testing.B, work func()) time.Duration {
	b.Helper()
	used := func() time.Duration {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			b.Fatal(err)
		}
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	before := used()
	work()
	return used() - before
}

// replicate copies a history into a new one.
func replicate(b *testing.B, origin *tracking.Store) {
	b.Helper()
	replica, err := tracking.Open(tracking.Config{Dir: b.TempDir()})
	var cursor tracking.Cursor
	for batch := []byte{0}; err == nil && len(batch) > 0; {
		if batch, cursor, err = origin.ReadBatch(cursor); err == nil {
			err = replica.AppendBatch(b.Context(), batch)
		}
	}
	if err != nil || replica.Close(b.Context()) != nil {
		b.Fatalf("replicate the history: %v", err)
	}
}

// BenchmarkMillionInHistory searches a million settled messages on one node, and renders the
// messages page. It also logs the cost of recording and replicating them. It needs 2 GB of disk.
func BenchmarkMillionInHistory(b *testing.B) {
	const count = 1_000_000
	n := startPrepared(b, func(n *Node) { n.cfg.File.History.MaxBytes = 4 << 30 }, "wan")[0]
	recording := cpuTime(b, func() { recordMessages(b, n.history, 0, count) })
	replicating := cpuTime(b, func() { replicate(b, n.history) })
	pages, err := web.New(&n.backend, n.log, nil)
	if err != nil {
		b.Fatal(err)
	}
	console := http.NewServeMux()
	for pattern, page := range pages {
		console.Handle(pattern, page)
	}
	measure := func(name string, work func(*testing.B)) {
		b.Run(name, func(b *testing.B) {
			cpu := cpuTime(b, func() {
				for range b.N {
					work(b)
				}
			})
			b.ReportMetric(cpu.Seconds()*1000/float64(b.N), "cpu-ms/op")
		})
	}
	for text, want := range map[string]int{"invoice-0000007.xml": 1, "0004711.xml": 1, "no such name": 0, "invoice": 1000} {
		measure("search "+text, func(b *testing.B) {
			if list, err := n.backend.Messages(b.Context(), api.MessageFilter{Text: text}); err != nil || len(list.Messages) != want {
				b.Fatalf("want %d messages: %v", want, err)
			}
		})
	}
	for _, query := range []string{"history=1", "text=invoice", "text=invoice-0000007"} {
		measure("page "+query, func(b *testing.B) {
			w := httptest.NewRecorder()
			if console.ServeHTTP(w, httptest.NewRequestWithContext(b.Context(), http.MethodGet, "/messages?"+query, nil)); !strings.Contains(w.Body.String(), "Invoice-") {
				b.Fatalf("the page has status %d and no messages", w.Code)
			}
		})
	}
	b.Logf("per message: %d bytes, %v of CPU to generate and record, %v to replicate", n.history.Stats().Bytes/count, recording/count, replicating/count)
}
