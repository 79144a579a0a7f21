package batches

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const benchApp = `
hosts: {h: {clustered: true}}
receive_locations:
  in:
    host: h
    adapter: file
    endpoint: {directory: /srv/edi/in, stable_for: 0s}
    schedule: {every: 100ms}
    max_in_flight: 256
    steps: [{step: split, with: {format: lines}}]
    to: [out]
send_ports:
  out:
    host: h
    adapter: file
    endpoint: {directory: /srv/edi/out, name: "{{batch.count}}", if_exists: fail}
    batch: {format: lines, max_messages: %d}
`

// BenchmarkBatchGrowth compares a batch of 100,000 messages of 1 KB with one of 10,000, from pickup
// to the published file. The ratio should be at most 12, and the adapter's memory well below 100 MB.
func BenchmarkBatchGrowth(b *testing.B) {
	s := newSite(b)
	s.timeBatch(1000) // starts the processes
	for b.Loop() {
		small, large := s.timeBatch(10_000), s.timeBatch(100_000)
		b.ReportMetric(small, "s/10k")
		b.ReportMetric(large, "s/100k")
		b.ReportMetric(large/small, "ratio")
	}
	for _, h := range s.cluster.AwaitStatus(b, "a status", func(*api.Status) bool { return true }).Hosts[0].Handlers {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", h.PID))
		s.must(err)
		_, peak, _ := strings.Cut(string(status), "VmHWM:")
		var kilobytes float64
		fmt.Sscan(peak, &kilobytes)
		b.ReportMetric(kilobytes/1000, h.Adapter+"-peak-MB")
	}
}

func (s *site) timeBatch(messages int) (seconds float64) {
	const size, perFile = 1000, 1000
	s.AwaitSuccess("deploy", s.app(fmt.Sprintf(benchApp, messages)))
	began, out := time.Now(), s.path(fmt.Sprint("out/", messages))
	for i := range messages / perFile {
		s.put(fmt.Sprint("in/", messages, "-", i), strings.Repeat(strings.Repeat("x", size-1)+"\n", perFile))
	}
	if !await.Every(s.t.Context(), 10*time.Millisecond, 10*time.Minute, func() bool {
		info, err := os.Stat(out)
		return err == nil && info.Size() == int64(messages*size)
	}) {
		s.t.Fatalf("no batch of %d messages arrived", messages)
	}
	seconds = time.Since(began).Seconds()
	s.must(os.Remove(out))
	s.awaitBatches()
	return seconds
}
