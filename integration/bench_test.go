package integration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jlaffaye/ftp"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/await"
	"github.com/fairlead-io/fairlead/internal/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// These benchmarks compare Fairlead with plain loops that use the same FTP client library, in
// the same run and against the same server, because only the ratio is meaningful on a shared
// machine. The contenders run in rotating order, so a temporarily slow disk or CPU affects all
// of them. Results are medians.
//
// One loop writes files without fsync, as most scripts do. The other matches Fairlead's
// durability, one file at a time: it fsyncs the content, renames the file, fsyncs the directory,
// and only then deletes the source file.

// manualPolling is a poll interval longer than any benchmark. The benchmark triggers a poll once
// the files exist, just as it starts a loop or tool, so each contender lists them once.
const manualPolling = time.Hour

// poll returns a function that triggers a poll of a location.
func poll(c *testcluster.Cluster, location string) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		client, err := c.Nodes[0].Client()
		if err != nil {
			return err
		}
		defer client.Close()
		_, err = client.SetLocation(ctx, location, api.LocationPoll)
		return err
	}
}

// prepareMachine gives every round the same starting conditions. It flushes earlier writes so
// that they are not measured. It also touches enough memory for three copies of a large file: a
// VM may return idle memory to its host, which makes the next access several times slower.
func prepareMachine(b *testing.B, size int) {
	b.Helper()
	syscall.Sync()
	if size < linkedFrom {
		return
	}
	memory, err := syscall.Mmap(-1, 0, 3*size, syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	if err != nil {
		b.Fatal(err)
	}
	for at := 0; at < len(memory); at += os.Getpagesize() {
		memory[at] = 1
	}
	if err := syscall.Munmap(memory); err != nil {
		b.Fatal(err)
	}
}

// usualLog makes the server log only transfers, as distributions configure it. In tests it logs
// every command and reply, which costs three system calls each.
const usualLog = "EXTRA=log_ftp_protocol=NO"

// receiveBench is one server, and a one-node cluster that receives from it into a
// directory.
type receiveBench struct {
	src         *server
	c           *testcluster.Cluster
	dst         string
	connections int
	files, size int
}

func newReceiveBench(b *testing.B, connections, files, size int) *receiveBench {
	b.Helper()
	r := &receiveBench{src: startServer(b, "vsftpd", usualLog), dst: b.TempDir(), connections: connections, files: files, size: size}
	r.src.folder(b, "out")
	r.src.folder(b, "plain")
	r.c = testcluster.Start(b, 1)
	r.c.MustDeploy(b, fmt.Sprintf(`
hosts:
  intake: {clustered: true}
receive_locations:
  files:
    host: intake
    adapter: ftp
    endpoint: {address: %q, user: tester, password: secret, directory: /out, stable_for: 0s, connections: %d}
    schedule: {every: %s}
    max_in_flight: 64
    to: [disk]
send_ports:
  disk: {host: intake, adapter: file, max_in_flight: 64, endpoint: {directory: %q, name: "{{ftp.name}}"}}
`, r.src.addr(), connections, manualPolling, r.dst), "intake")
	return r
}

// run runs the given number of rounds for each contender and reports the medians.
func (r *receiveBench) run(b *testing.B, rounds int) {
	ways := []func(*testing.B) figures{
		func(b *testing.B) figures { return figures{"plain": r.plainLoop(b, false)} },
		func(b *testing.B) figures { return figures{"durable": r.plainLoop(b, true)} },
		r.ours,
	}
	all := map[string][]float64{}
	for b.Loop() {
		for round := range rounds {
			for i := range ways {
				for name, value := range ways[(i+round)%len(ways)](b) {
					all[name] = append(all[name], value)
				}
			}
		}
	}
	took := map[string]float64{}
	for name, values := range all {
		slices.Sort(values)
		took[name] = values[len(values)/2]
	}
	r.report(b, took)
}

// figures holds one round's measurements by name, in seconds unless the name says otherwise.
type figures map[string]float64

func (r *receiveBench) report(b *testing.B, median figures) {
	amount, unit := float64(r.files), "files/s"
	if r.files == 1 {
		amount, unit = float64(r.size>>20), "MiB/s"
	}
	for _, way := range []string{"plain", "durable"} {
		b.ReportMetric(amount/median[way], way+"-"+unit)
		b.ReportMetric(median[way]/median["ours"], "ratio-to-"+way)
		delete(median, way)
	}
	b.ReportMetric(amount/median["ours"], unit)
	delete(median, "ours")
	for name, value := range median {
		b.ReportMetric(value, name)
	}
	b.ReportMetric(0, "ns/op") // not meaningful here
}

// ours publishes the source files, triggers a poll and waits until the source is empty.
func (r *receiveBench) ours(b *testing.B) figures {
	r.emptyDestination(b)
	appear := r.fill(b, "out")
	before := r.usage(b)
	began := time.Now()
	appear()
	if err := poll(r.c, "files")(b.Context()); err != nil {
		b.Fatal(err)
	}
	awaitEmpty(b, filepath.Join(r.src.Data, "out"), 3*time.Minute)
	f := figures{"ours": time.Since(began).Seconds()}
	for name, busy := range r.usage(b) {
		f[name+"-cpu-ms"] = float64((busy - before[name]).Milliseconds())
	}
	if n := len(finalNames(b, r.dst)); n != r.files {
		b.Fatalf("%d files arrived, want %d", n, r.files)
	}
	return f
}

// emptyDestination moves the previous round's files away. Small files are not deleted until the
// end, because ext4 allocates slowly right after many deletions, which would penalize the next
// round.
func (r *receiveBench) emptyDestination(b *testing.B) {
	away, err := os.MkdirTemp(filepath.Dir(r.dst), "away-")
	if err != nil {
		b.Fatal(err)
	}
	entries, err := os.ReadDir(r.dst)
	for _, e := range entries {
		err = errors.Join(err, os.Rename(filepath.Join(r.dst, e.Name()), filepath.Join(away, e.Name())))
	}
	if err != nil {
		b.Fatal(err)
	}
	r.discard(b, away)
}

// discard deletes a directory if its files are large; small ones stay until the end.
func (r *receiveBench) discard(b *testing.B, dir string) {
	if r.files > 1 {
		return
	}
	if err := os.RemoveAll(dir); err != nil {
		b.Fatal(err)
	}
}

// fill writes the files to a staging folder and returns a function that moves them to the source
// folder. The source folder itself is never replaced, so no poll finds it missing.
func (r *receiveBench) fill(b *testing.B, folder string) (appear func()) {
	b.Helper()
	hidden := r.src.folder(b, "hidden")
	rng := rand.New(rand.NewPCG(1, 2))
	block := make([]byte, 1<<20)
	for i := range block {
		block[i] = byte(rng.Uint32())
	}
	names := make([]string, r.files)
	for i := range names {
		names[i] = fmt.Sprintf("file-%05d", i)
		if r.size >= linkedFrom {
			linkLarge(b, filepath.Join(r.src.Data, fmt.Sprintf("master-%d", r.size)), filepath.Join(hidden, names[i]), r.size, block)
			continue
		}
		r.create(b, filepath.Join(hidden, names[i]), block)
	}
	prepareMachine(b, r.size)
	return func() {
		for _, name := range names {
			if err := os.Rename(filepath.Join(hidden, name), filepath.Join(r.src.Data, folder, name)); err != nil {
				b.Fatal(err)
			}
		}
	}
}

// linkedFrom is the minimum size at which source files are hard links to one master file.
// Rewriting them for every round would keep the disk, which also holds the ledger, busy into the
// measured time.
const linkedFrom = 64 << 20

// linkLarge creates a hard link to the master file. It sets a new modification time so that the
// file counts as new, and one far in the past so that no minimum age delays it.
func linkLarge(b *testing.B, master, path string, size int, block []byte) {
	b.Helper()
	_, err := os.Stat(master)
	if errors.Is(err, fs.ErrNotExist) {
		err = errors.Join(writeBlocks(master, size, block), own(master))
		syscall.Sync()
	}
	then := time.Now().Add(-time.Hour)
	if err = errors.Join(err, os.Link(master, path), os.Chtimes(path, then, then)); err != nil {
		b.Fatal(err)
	}
}

func (r *receiveBench) create(b *testing.B, path string, block []byte) {
	f, err := os.Create(path)
	if err != nil {
		b.Fatal(err)
	}
	for left := r.size; left > 0 && err == nil; left -= len(block) {
		_, err = f.Write(block[:min(left, len(block))])
	}
	if err := errors.Join(err, f.Close()); err != nil {
		b.Fatal(err)
	}
	if os.Getuid() == 0 {
		if err := os.Chown(path, servers.SessionUID, servers.SessionUID); err != nil {
			b.Fatal(err)
		}
	}
}

// plainLoop downloads and deletes all files in a folder, using the same client library and
// number of connections as Fairlead. It returns the elapsed seconds.
func (r *receiveBench) plainLoop(b *testing.B, durable bool) float64 {
	b.Helper()
	dst, err := os.MkdirTemp(filepath.Dir(r.dst), "plain-")
	if err != nil {
		b.Fatal(err)
	}
	defer r.discard(b, dst)
	r.fill(b, "plain")()
	began := time.Now()
	names := make(chan string)
	var failed atomic.Value
	var wg sync.WaitGroup
	for range r.connections {
		wg.Go(func() {
			c, err := r.dial()
			for name := range names {
				if err == nil {
					err = fetch(c, name, dst, durable)
				}
			}
			if err != nil {
				failed.Store(err)
				return
			}
			_ = c.Quit()
		})
	}
	c, err := r.dial()
	if err != nil {
		b.Fatal(err)
	}
	entries, err := c.List("")
	if err != nil {
		b.Fatal(err)
	}
	for _, e := range entries {
		names <- e.Name
	}
	close(names)
	wg.Wait()
	_ = c.Quit()
	if err, ok := failed.Load().(error); ok {
		b.Fatal(err)
	}
	took := time.Since(began).Seconds()
	if n := len(finalNames(b, dst)); n != r.files {
		b.Fatalf("the loop fetched %d files, want %d", n, r.files)
	}
	return took
}

func (r *receiveBench) dial() (*ftp.ServerConn, error) {
	c, err := ftp.Dial(r.src.addr(), ftp.DialWithTimeout(5*time.Second))
	if err == nil {
		err = c.Login("tester", "secret")
	}
	if err == nil {
		err = c.ChangeDir("/plain")
	}
	return c, err
}

func fetch(c *ftp.ServerConn, name, dst string, durable bool) error {
	r, err := c.Retr(name)
	if err != nil {
		return err
	}
	to := filepath.Join(dst, name)
	if durable {
		to += ".part"
	}
	f, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	err = errors.Join(err, r.Close())
	if durable && err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if durable && err == nil {
		err = errors.Join(os.Rename(to, filepath.Join(dst, name)), syncFolder(dst))
	}
	if err != nil {
		return err
	}
	return c.Delete(name)
}

func syncFolder(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}

func BenchmarkFTPReceive2000Small(b *testing.B) {
	for _, connections := range []int{1, 4} {
		b.Run(fmt.Sprintf("connections-%d", connections), func(b *testing.B) {
			r := newReceiveBench(b, connections, 2000, 10<<10)
			idle := memory(b, r.c)
			r.run(b, 5)
			b.ReportMetric(memory(b, r.c)-idle, "MiB-above-idle-after")
		})
	}
}

func BenchmarkFTPReceiveOneGiB(b *testing.B) {
	if testing.Short() {
		b.Skip("needs 3 GiB of disk")
	}
	r := newReceiveBench(b, 1, 1, 1<<30)
	idle := memory(b, r.c)
	most := watchMemory(b, r.c)
	r.run(b, 3)
	b.ReportMetric(most()-idle, "MiB-above-idle-most")
}

// awaitEmpty waits until a directory is empty. It reads one name per check: reading thousands
// would cost Fairlead a tenth of a core, while loops and tools signal completion and need no
// checks.
func awaitEmpty(b testing.TB, path string, within time.Duration) {
	b.Helper()
	await.Success(b, within, func() error {
		dir, err := os.Open(path)
		if err != nil {
			return err
		}
		defer dir.Close()
		left, err := dir.Readdirnames(1)
		if errors.Is(err, io.EOF) {
			return nil
		}
		return fmt.Errorf("%s still has %q (%v)", path, left, err)
	})
}

// usage returns the CPU time used so far by the node, by each adapter, and by the whole machine,
// which includes the server, the kernel and unrelated processes.
func (r *receiveBench) usage(b *testing.B) map[string]time.Duration {
	all, err := r.c.Nodes[0].Processes()
	if err != nil {
		b.Fatal(err)
	}
	used := map[string]time.Duration{"machine": machineTime(b)}
	for _, p := range all {
		switch p.Part {
		case cluster.Runtime:
			used["node"] = processTime(p.PID)
		case cluster.Plugin:
			used[p.Adapter] += processTime(p.PID)
		}
	}
	return used
}

// clockTick is the time unit of /proc. USER_HZ is 100 on every supported Linux platform.
const clockTick = 10 * time.Millisecond

// processTime reads user and system time, the fields 14 and 15 of proc(5)'s stat.
func processTime(pid int) time.Duration {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0
	}
	// The command name, in parentheses, may contain spaces. Field 3 follows it.
	fields := strings.Fields(string(data[strings.LastIndex(string(data), ")")+1:]))
	if len(fields) < 13 {
		return 0
	}
	return ticks(fields[11]) + ticks(fields[12])
}

// machineTime returns the total busy time of all CPUs.
func machineTime(b *testing.B) time.Duration {
	data, err := os.ReadFile("/proc/stat")
	if errors.Is(err, fs.ErrNotExist) {
		return 0
	}
	if err != nil {
		b.Fatal(err)
	}
	line, _, _ := strings.Cut(string(data), "\n")
	fields := strings.Fields(line) // cpu user nice system idle iowait irq softirq ...
	if len(fields) < 8 {
		return 0
	}
	return ticks(fields[1]) + ticks(fields[2]) + ticks(fields[3]) + ticks(fields[6]) + ticks(fields[7])
}

func ticks(field string) time.Duration {
	n, _ := strconv.ParseInt(field, 10, 64)
	return time.Duration(n) * clockTick
}

// memory returns the combined resident memory of the runtime and its plugins, in MiB.
func memory(tb testing.TB, c *testcluster.Cluster) float64 {
	all, err := c.Nodes[0].Processes()
	if err != nil {
		tb.Fatal(err)
	}
	sum := 0.0
	for _, p := range all {
		if p.Part != cluster.Guardian {
			sum += resident(p.PID)
		}
	}
	return sum
}

func resident(pid int) float64 {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0
	}
	_, rest, _ := strings.Cut(string(data), "VmRSS:")
	fields := strings.Fields(rest)
	if len(fields) == 0 {
		return 0
	}
	kib, _ := strconv.ParseFloat(fields[0], 64)
	return kib / 1024
}

// watchMemory records peak memory use until stop is called.
func watchMemory(b *testing.B, c *testcluster.Cluster) (stop func() float64) {
	ctx, cancel := context.WithCancel(b.Context())
	done := make(chan struct{})
	most := 0.0
	go func() { // ends with ctx
		defer close(done)
		tick := time.NewTicker(50 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				most = max(most, memory(b, c))
			}
		}
	}()
	return func() float64 {
		cancel()
		<-done
		return most
	}
}
