package bench

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// This file compares Fairlead with peers that move the same files. The contenders take turns in
// rotating order against the same server, and results are medians. A round ends when the
// destination has all files and the source is empty.

const (
	toolRounds = 3
	toolLimit  = 4 * time.Minute
	smallSize  = 10 << 10
	partnerRTT = 40 * time.Millisecond
)

// fileBlock is repeated or truncated to fill each file.
var fileBlock = bytes.Repeat([]byte("0123456789abcdef"), 1<<16)

// workload is the work of one round.
type workload struct {
	files, size int
	// connections is 0 for the adapter's default.
	connections int
	rtt         time.Duration
	ordered     bool
}

// parallel returns the number of connections that a peer may use.
func (w workload) parallel() int { return cmp.Or(w.connections, 2) }

// transferBench describes one comparison.
type transferBench struct {
	workload
	// adapter is file, ftp or sftp. The other end is always a local directory.
	adapter string
	receive bool
	// peers starts with the main one. The others run only with FAIRLEAD_BENCH_PEERS=all.
	peers []transferPeer
	// withBento adds Bento to the peers, if it is configured.
	withBento bool

	server     *testserver.Server
	properties string // of an endpoint at the server
}

// transferPeer is another way to move the files.
type transferPeer struct {
	name string
	move func(ctx context.Context, c *carrier) error
}

// carrier is one contender, with its own directories.
type carrier struct {
	*transferBench
	// from and to are paths on this machine. The server knows one of them as remote.
	from, to, remote string
	// address is the server's or the proxy's.
	address string
	proxy   *delayproxy.Proxy
	cluster *testcluster.Cluster // nil for a peer
	costs   costs
	// launch runs right before start, and is not timed.
	launch func()
	// start performs or triggers the transfer.
	start func(ctx context.Context) error

	created int
	seconds []float64
	busy    time.Duration // of the whole machine
}

func (t *transferBench) startServer(b *testing.B) {
	switch t.adapter {
	case "ftp":
		t.server = testserver.Start(b, "vsftpd", testserver.TransferLogOnly)
		t.properties = fmt.Sprintf("address: %q, user: tester, password: secret", t.server.Address(0))
	case "sftp":
		t.server, t.properties = testserver.StartSFTP(b)
	}
}

// newCarrier sets up Bento, another peer, or Fairlead if p has no move function.
func (t *transferBench) newCarrier(b *testing.B, p transferPeer, proxied bool, options ...testcluster.Option) *carrier {
	c := &carrier{transferBench: t, from: b.TempDir(), to: b.TempDir(), launch: func() {}}
	source := fmt.Sprintf("adapter: file, endpoint: {directory: %q", c.from)
	destination := fmt.Sprintf("adapter: file, endpoint: {directory: %q", c.to)
	if t.server != nil {
		c.remote, c.address = p.name+"-"+filepath.Base(c.from), t.server.Address(0)
		if proxied {
			c.proxy = delayproxy.Start(b, delayproxy.Config{Target: c.address, RTT: t.rtt, FTP: t.adapter == "ftp"})
			c.address = c.proxy.Address
		}
		remote := fmt.Sprintf("adapter: %s, endpoint: {%s, directory: %s", t.adapter, strings.Replace(t.properties, t.server.Address(0), c.address, 1), c.remote)
		if t.connections > 0 {
			remote += fmt.Sprintf(", connections: %d", t.connections)
		}
		if dir := t.server.Folder(b, c.remote); t.receive {
			c.from, source = dir, remote
		} else {
			c.to, destination = dir, remote
		}
	}
	if p.name == "bento" {
		c.launch = func() { startBentoTransfer(b, c) }
		c.start = func(context.Context) error { return nil }
		return c
	}
	if p.move != nil {
		c.start = func(ctx context.Context) error { return p.move(ctx, c) }
		return c
	}
	c.cluster = deployTransfer(b, transfer{
		receive: fmt.Sprintf("%s, %s}, ordered: %t", source, completeFiles, t.ordered),
		send:    fmt.Sprintf(`%s, name: "{{filename}}", if_exists: replace}, ordered: %t`, destination, t.ordered),
	}, manualPolling, options...)
	c.start = poll(c.cluster, "in")
	// A running node has its connections open.
	c.fill(b, t.parallel(), smallSize)
	c.drain(b)
	c.clear(b, t.parallel())
	return c
}

// transfer holds the keys of a receive location and a send port, in YAML.
type transfer struct{ receive, send string }

// deployTransfer starts a single-node cluster that performs the transfer.
func deployTransfer(b *testing.B, w transfer, pollEvery time.Duration, options ...testcluster.Option) *testcluster.Cluster {
	b.Helper()
	c := testcluster.Start(b, 1, options...)
	c.MustDeploy(b, fmt.Sprintf(`
hosts: {carrier: {clustered: true}}
receive_locations:
  in: {host: carrier, %s, schedule: {every: %s}, to: [out]}
send_ports:
  out: {host: carrier, %s}
`, w.receive, pollEvery, w.send), "carrier")
	return c
}

// compare runs the benchmark. The metrics of other contenders start with their names.
func (t *transferBench) compare(b *testing.B) {
	t.startServer(b)
	rounds, large := benchRounds(b, toolRounds), t.files == 1
	if t.rtt > 0 {
		rounds = benchRounds(b, 1) // the delay dominates, so rounds barely differ
	}
	t.files = scaled(b, t.files)
	amount, unit := float64(t.files), "files/s"
	if large {
		t.size = scaled(b, t.size)
		amount, unit = float64(t.size)/(1<<20), "MiB/s"
	}
	contenders, options := t.contenders(b)
	carriers := make([]*carrier, len(contenders))
	for i, p := range contenders {
		carriers[i] = t.newCarrier(b, p, t.rtt > 0, options[p.name]...)
	}
	for _, c := range carriers { // after all nodes have started, so that they do not count as the client
		c.costs = newCosts(b, nil, c.cluster)
		c.costs.proxy = c.proxy
	}
	ours := carriers[0]
	idle, peak := memory(b, ours.cluster), watchPeak(b, peakInterval, memoryGauge(b, ours.cluster))
	for b.Loop() {
		for round := range rounds {
			for i := range carriers {
				turn := (i + round) % len(carriers)
				carriers[turn].round(b, contenders[turn].prefix())
			}
		}
	}
	b.ReportMetric(peak()-idle, "MiB-above-idle")
	for i, p := range contenders {
		c, files := carriers[i], len(ours.seconds)*t.files
		b.ReportMetric(amount/medianOf(c.seconds), p.prefix()+unit)
		b.ReportMetric(float64(c.busy.Microseconds())/float64(files), p.prefix()+"machine-µs")
		c.costs.report(b, files)
		if c != ours {
			b.ReportMetric(medianOf(c.seconds)/medianOf(ours.seconds), "ratio-to-"+p.name)
		}
		if t.server != nil && c.proxy == nil {
			b.ReportMetric(t.newCarrier(b, p, true, options[p.name]...).roundTripsPerFile(b), p.prefix()+"round-trips")
		}
	}
	b.ReportMetric(0, "ns/op")
}

// contenders returns Fairlead, its peers and any baseline build, and their cluster options by name.
func (t *transferBench) contenders(b *testing.B) ([]transferPeer, map[string][]testcluster.Option) {
	all := []transferPeer{{name: "fairlead"}, t.peers[0]}
	options := map[string][]testcluster.Option{"fairlead": {testcluster.Adapters(b, "file", t.adapter)}}
	if os.Getenv("FAIRLEAD_BENCH_PEERS") == "all" {
		all = append(all, t.peers[1:]...)
	}
	if t.withBento && bentoProgram != "" {
		all = append(all, transferPeer{name: "bento"})
	}
	if os.Getenv("FAIRLEAD_BASELINE") != "" {
		all, options["baseline"] = append(all, transferPeer{name: "baseline"}), []testcluster.Option{testcluster.Baseline(b)}
	}
	return all, options
}

func (p transferPeer) prefix() string { return metricPrefix(p.name) }

func (c *carrier) round(b *testing.B, prefix string) {
	publish := c.prepare(b, c.files, c.size)
	prepareMachine(b, c.size)
	publish()
	if err := syncFolder(c.from); err != nil {
		b.Fatal(err)
	}
	c.costs.count(prefix, func() {
		if len(testcluster.FinalNames(b, c.to)) > 0 {
			b.Fatal("files arrived before the round started")
		}
		c.launch()
		start, before := time.Now(), machineTime(b)
		c.drain(b)
		c.seconds = append(c.seconds, time.Since(start).Seconds())
		c.busy += machineTime(b) - before
	})
	if c.size == smallSize {
		c.verifySmallFiles(b)
	}
	c.clear(b, c.files)
}

func (c *carrier) verifySmallFiles(b *testing.B) {
	for _, name := range testcluster.FinalNames(b, c.to) {
		content, err := os.ReadFile(filepath.Join(c.to, name))
		if err != nil {
			b.Fatal(err)
		}
		if !bytes.Equal(content, fileBlock[:smallSize]) {
			b.Fatalf("%s in %s differs from its source", name, c.to)
		}
	}
}

// roundTripsPerFile runs a short round that is not timed, because the proxy uses CPU.
func (c *carrier) roundTripsPerFile(b *testing.B) float64 {
	files, before := min(c.files, 500), c.proxy.RoundTrips()
	c.fill(b, files, c.size)
	c.launch()
	c.drain(b)
	c.clear(b, files)
	return float64(c.proxy.RoundTrips()-before) / float64(files)
}

func (c *carrier) fill(b *testing.B, files, size int) { c.prepare(b, files, size)() }

// prepare writes new files, and returns a function that moves them into the source.
func (c *carrier) prepare(b *testing.B, files, size int) (publish func()) {
	hidden := c.from + "-hidden"
	if err := os.MkdirAll(hidden, 0o755); err != nil {
		b.Fatal(err)
	}
	for range files {
		c.created++
		path := filepath.Join(hidden, fmt.Sprintf("file-%06d", c.created))
		if size >= linkedFrom {
			linkLarge(b, filepath.Join(filepath.Dir(c.from), "master"), path, size, fileBlock)
		} else if err := errors.Join(writeBlocks(path, size, fileBlock), testserver.Chown(path)); err != nil {
			b.Fatal(err)
		}
	}
	return func() { moveFiles(b, hidden, c.from) }
}

// drain starts the transfer and waits until the source is empty.
func (c *carrier) drain(b *testing.B) {
	ctx, cancel := context.WithTimeout(b.Context(), toolLimit)
	defer cancel()
	if err := c.start(ctx); err != nil {
		b.Fatal(err)
	}
	testcluster.AwaitEmpty(b, c.from, toolLimit)
}

// clear counts the files at the destination and moves them away. Small files are not deleted until
// the end, because ext4 allocates slowly right after many deletions.
func (c *carrier) clear(b *testing.B, want int) {
	away, err := os.MkdirTemp(filepath.Dir(c.to), "away-")
	if err != nil {
		b.Fatal(err)
	}
	if arrived := moveFiles(b, c.to, away); arrived != want {
		b.Fatalf("%d of %d files have arrived", arrived, want)
	}
	if c.size > smallSize {
		os.RemoveAll(away)
	}
}

func moveFiles(b *testing.B, from, to string) int {
	names := testcluster.FinalNames(b, from)
	for _, name := range names {
		if err := os.Rename(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
			b.Fatal(err)
		}
	}
	return len(names)
}
