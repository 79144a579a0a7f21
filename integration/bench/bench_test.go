package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// scaled multiplies a benchmark's size by FAIRLEAD_BENCH_SCALE.
func scaled(b *testing.B, size int) int {
	return max(1, int(float64(size)*benchSetting(b, "FAIRLEAD_BENCH_SCALE", 1)))
}

// benchRounds returns FAIRLEAD_BENCH_ROUNDS, or else the benchmark's usual number of rounds.
func benchRounds(b *testing.B, usual int) int {
	return max(1, int(benchSetting(b, "FAIRLEAD_BENCH_ROUNDS", usual)))
}

func benchSetting(b *testing.B, name string, usual int) float64 {
	value, err := strconv.ParseFloat(cmp.Or(os.Getenv(name), strconv.Itoa(usual)), 64)
	if err != nil || value <= 0 {
		b.Fatalf("%s=%q: want a positive number", name, os.Getenv(name))
	}
	return value
}

// completeFiles turns off the wait for files that are still being written, which no peer has.
const completeFiles = "stable_for: 0s, max_write_pause: 0s"

func medianOf(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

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
		err = errors.Join(writeBlocks(master, size, block), testserver.Chown(master))
		syscall.Sync()
	}
	then := time.Now().Add(-time.Hour)
	if err = errors.Join(err, os.Link(master, path), os.Chtimes(path, then, then)); err != nil {
		b.Fatal(err)
	}
}

func writeBlocks(path string, size int, block []byte) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	for left := size; left > 0 && err == nil; left -= len(block) {
		_, err = f.Write(block[:min(left, len(block))])
	}
	return errors.Join(err, f.Close())
}

func syncFolder(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}

// clockTick is the time unit of /proc. USER_HZ is 100 on every supported Linux platform.
const clockTick = 10 * time.Millisecond

// These fields of proc(5)'s stat hold user time. System time follows in the next field.
const (
	ownTimeField      = 14
	childrenTimeField = 16
)

func processTime(pid int) time.Duration { return statTime(pid, ownTimeField) }

func statTime(pid, field int) time.Duration {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0
	}
	// The command name, in parentheses, may contain spaces. Field 3 follows it.
	fields := strings.Fields(string(data[strings.LastIndex(string(data), ")")+1:]))
	if len(fields) < field-1 {
		return 0
	}
	return ticks(fields[field-3]) + ticks(fields[field-2])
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
func memory(tb testing.TB, c *testcluster.Cluster) float64 { return memoryGauge(tb, c)() }

// memoryGauge returns a function like memory that does not search the process table again.
func memoryGauge(tb testing.TB, c *testcluster.Cluster) func() float64 {
	pids, err := c.Nodes[0].PIDs(cluster.Runtime, cluster.Plugin, cluster.QueueServer)
	if err != nil {
		tb.Fatal(err)
	}
	return func() (sum float64) {
		for _, pid := range pids {
			sum += resident(pid)
		}
		return sum
	}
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
	return watchPeak(b, peakInterval, func() float64 { return memory(b, c) })
}

const peakInterval = 50 * time.Millisecond

func watchPeak(b *testing.B, interval time.Duration, gauge func() float64) (stop func() float64) {
	ctx, cancel := context.WithCancel(b.Context())
	done := make(chan struct{})
	most := gauge()
	go func() { // ends with ctx
		defer close(done)
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				most = max(most, gauge())
			}
		}
	}()
	return func() float64 {
		cancel()
		<-done
		return most
	}
}
