package bench

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// These benchmarks move files between a folder and an object server. Fairlead and "rclone move" take
// turns, both with their default settings.

func BenchmarkObjectSend(b *testing.B)    { benchObjects(b, false) }
func BenchmarkObjectReceive(b *testing.B) { benchObjects(b, true) }

func benchObjects(b *testing.B, receive bool) {
	for _, adapter := range servers.ObjectAdapters {
		run := func(name, fileName string, w workload) {
			b.Run(adapter+"/"+name, func(b *testing.B) {
				compareObjects(b, &transferBench{adapter: adapter, receive: receive, workload: w}, fileName)
			})
		}
		run("small", "{{filename}}", workload{files: scaled(b, 2000), size: smallSize})
		if !receive { // a unique name needs fewer requests
			run("unique", "{{fairlead.id}}", workload{files: scaled(b, 2000), size: smallSize})
		}
		run("1GiB", "{{filename}}", workload{files: 1, size: scaled(b, 1<<30)})
	}
}

// objectCarrier is a carrier whose remote directory is in a bucket.
type objectCarrier struct {
	carrier
	store *servers.ObjectStore
}

func compareObjects(b *testing.B, t *transferBench, fileName string) {
	store := servers.StartObjectStore(b, t.adapter)
	ours := &objectCarrier{carrier{transferBench: t, from: b.TempDir(), to: b.TempDir(), remote: "fairlead"}, store}
	peer := &objectCarrier{carrier{transferBench: t, from: b.TempDir(), to: b.TempDir(), remote: "rclone"}, store}
	ours.deploy(b, fileName)
	peer.start = func(ctx context.Context) error {
		from, to := peer.from, servers.Remote(peer.remote)
		if t.receive {
			from, to = to, peer.to
		}
		return testcluster.RunTool(store.RcloneCommand(ctx, "move", from, to), "")
	}
	ours.costs, peer.costs = newCosts(b, nil, ours.cluster), newCosts(b, nil, nil)
	carriers, prefixes := []*objectCarrier{ours, peer}, []string{"", "rclone-"}
	idle, peak := memory(b, ours.cluster), watchPeak(b, peakInterval, memoryGauge(b, ours.cluster))
	for b.Loop() {
		for round := range benchRounds(b, toolRounds) {
			for i := range carriers {
				turn := (i + round) % len(carriers)
				carriers[turn].round(b, prefixes[turn])
			}
		}
	}
	b.ReportMetric(peak()-idle, "MiB-above-idle")
	amount, unit := float64(t.files), "files/s"
	if t.files == 1 {
		amount, unit = float64(t.size)/(1<<20), "MiB/s"
	}
	for i, c := range carriers {
		b.ReportMetric(amount/medianOf(c.seconds), prefixes[i]+unit)
		c.costs.report(b, len(c.seconds)*t.files)
	}
	b.ReportMetric(medianOf(peer.seconds)/medianOf(ours.seconds), "ratio-to-rclone")
	b.ReportMetric(0, "ns/op")
}

func (c *objectCarrier) deploy(b *testing.B, fileName string) {
	source := fmt.Sprintf("adapter: file, endpoint: {directory: %q", c.from)
	destination := fmt.Sprintf("adapter: %s, endpoint: {%s", c.adapter, c.store.Endpoint(c.store.Address(0), c.remote))
	if c.receive {
		source, destination = destination, fmt.Sprintf("adapter: file, endpoint: {directory: %q", c.to)
	}
	c.cluster = deployTransfer(b, transfer{receive: source + ", " + completeFiles + "}", send: fmt.Sprintf("%s, name: %q, if_exists: replace}", destination, fileName)},
		manualPolling, testcluster.Adapters(b, "file", c.adapter))
	c.start = poll(c.cluster, "in")
	// Warm up the server and the connections.
	c.move(b, min(c.files, 50), smallSize, func(transfer func()) { transfer() })
}

func (c *objectCarrier) round(b *testing.B, prefix string) {
	c.move(b, c.files, c.size, func(transfer func()) {
		c.costs.count(prefix, func() {
			if len(testcluster.FinalNames(b, c.to)) > 0 || !c.receive && len(testcluster.FinalNames(b, c.from)) < c.files {
				b.Fatal("files arrived before the round started")
			}
			start := time.Now()
			transfer()
			c.seconds = append(c.seconds, time.Since(start).Seconds())
		})
	})
}

// move fills the source, passes the transfer to measure, and empties the destination.
func (c *objectCarrier) move(b *testing.B, files, size int, measure func(transfer func())) {
	publish, remote := c.prepare(b, files, size), servers.Remote(c.remote)
	if !c.receive {
		prepareMachine(b, size)
		publish()
		measure(func() { c.drain(b) })
		if arrived := c.count(b); arrived != files {
			b.Fatalf("%d of %d objects have arrived", arrived, files)
		}
		c.store.Rclone(b, "delete", remote)
		return
	}
	publish()
	c.store.Rclone(b, "move", "--s3-no-head", c.from, remote)
	time.Sleep(2 * time.Second) // a poll skips S3 objects of the current second
	prepareMachine(b, size)
	measure(func() {
		c.drain(b)
		if !await.Every(b.Context(), 25*time.Millisecond, toolLimit, func() bool { return len(testcluster.FinalNames(b, c.to)) >= files && c.count(b) == 0 }) {
			b.Fatalf("%d objects are still at the source", c.count(b))
		}
	})
	c.clear(b, files)
}

func (c *objectCarrier) count(b *testing.B) int {
	keys, err := c.store.List(c.remote)
	if err != nil {
		b.Fatal(err)
	}
	return len(keys)
}
