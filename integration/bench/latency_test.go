package bench

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// BenchmarkLoneMessage measures the latency of one message through an idle node with default
// settings. A file's time runs from the request to poll until the file has its final name.
func BenchmarkLoneMessage(b *testing.B) {
	b.Run("folder", func(b *testing.B) { loneFile(b, "file", 0, 100) })
	b.Run("sftp-40ms", func(b *testing.B) { loneFile(b, "sftp", partnerRTT, 9) })
	b.Run("ftp-40ms", func(b *testing.B) { loneFile(b, "ftp", partnerRTT, 9) })
	b.Run("jetstream", loneQueueMessage)
}

func loneFile(b *testing.B, adapter string, rtt time.Duration, messages int) {
	t := &transferBench{adapter: adapter, workload: workload{rtt: rtt}}
	t.startServer(b)
	c := t.newCarrier(b, transferPeer{name: "fairlead"}, true, testcluster.Adapters(b, "file", adapter))
	spent := newCosts(b, nil, c.cluster)
	spent.proxy = c.proxy
	measureLatency(b, spent, messages, rtt, func() time.Duration {
		c.fill(b, 1, smallSize)
		start := time.Now()
		if err := c.start(b.Context()); err != nil {
			b.Fatal(err)
		}
		if !await.Every(b.Context(), 100*time.Microsecond, await.Limit, func() bool { return len(testcluster.FinalNames(b, c.to)) > 0 }) {
			b.Fatal("the file did not arrive")
		}
		took := time.Since(start)
		testcluster.AwaitEmpty(b, c.from, await.Limit)
		c.clear(b, 1)
		return took
	})
}

func loneQueueMessage(b *testing.B) {
	q := newQueueStreams(b)
	proxy := delayproxy.Start(b, delayproxy.Config{Target: q.server.Address(0)})
	q.deploy(b, 1, proxy.Address, queueDefaults)
	q.costs.proxy = proxy
	arrivals, err := q.js.Conn().SubscribeSync(q.subjects["OUT"])
	if err != nil {
		b.Fatal(err)
	}
	measureLatency(b, q.costs, 100, 0, func() time.Duration {
		start := time.Now()
		if _, err := q.js.Publish(b.Context(), q.subjects["IN"], q.content); err != nil {
			b.Fatal(err)
		}
		if _, err := arrivals.NextMsg(await.Limit); err != nil {
			b.Fatal(err)
		}
		return time.Since(start)
	})
}

func measureLatency(b *testing.B, spent costs, messages int, rtt time.Duration, send func() time.Duration) {
	var ms []float64
	for b.Loop() {
		spent.count("", func() {
			for range max(3, scaled(b, messages)) {
				ms = append(ms, send().Seconds()*1000)
				time.Sleep(30*time.Millisecond + 4*rtt) // the next message must find the node idle
			}
		})
	}
	spent.report(b, len(ms))
	b.ReportMetric(medianOf(ms), "median-ms")
	b.ReportMetric(slices.Max(ms), "max-ms")
	b.ReportMetric(0, "ns/op")
}
