package many

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// BenchmarkProcess measures the cost of starting an adapter process: the CPU time that the
// adapter and the node use until it is ready, and the adapter's memory at that point.
func BenchmarkProcess(b *testing.B) {
	for _, name := range []string{"file", "ftp", "sftp", "pop3", "imap", "queue"} {
		b.Run(name, func(b *testing.B) {
			found := handler.Scan(b.Context(), []string{"../../bin/adapters"}, nil)
			binary, err := handler.Lookup(found, nil, name)
			if err != nil {
				b.Fatal(err)
			}
			spec := handler.Spec{
				Binary: binary, Host: "intake", Node: "node-a", RuntimeDir: b.TempDir(),
				Lease:   func() bootclock.Time { return bootclock.Now().Add(time.Minute) },
				Receive: func(*adapterpb.FromAdapter) {},
			}
			var adapter, node time.Duration
			var resident, own int
			for b.Loop() {
				before := processorTime(b)
				h, err := handler.Start(b.Context(), spec)
				if err != nil {
					b.Fatal(err)
				}
				node += processorTime(b) - before
				adapter += threadTimes(b, h.PID())
				rss, private := memory(b, h.PID())
				resident, own = resident+rss, own+private
				if err := h.Kill(); err != nil {
					b.Fatal(err)
				}
			}
			n := float64(b.N)
			b.ReportMetric(adapter.Seconds()*1000/n, "adapter-ms")
			b.ReportMetric(node.Seconds()*1000/n, "node-ms")
			b.ReportMetric(float64(resident)/1024/n, "resident-MiB")
			b.ReportMetric(float64(own)/1024/n, "own-MiB")
		})
	}
}

// processorTime returns the CPU time that this process has used.
func processorTime(b *testing.B) time.Duration {
	b.Helper()
	var u unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// threadTimes returns the total CPU time of a process's threads.
func threadTimes(b *testing.B, pid int) (sum time.Duration) {
	b.Helper()
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			continue // the thread has ended
		}
		ns, err := strconv.ParseInt(string(bytes.Fields(text)[0]), 10, 64)
		if err != nil {
			b.Fatal(err)
		}
		sum += time.Duration(ns)
	}
	return sum
}

// memory returns a process's resident and private memory, in KiB.
func memory(b *testing.B, pid int) (resident, own int) {
	b.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", pid))
	if err != nil {
		b.Skip("needs /proc")
	}
	for line := range bytes.Lines(text) {
		f := bytes.Fields(line)
		if len(f) < 2 {
			continue
		}
		n, _ := strconv.Atoi(string(f[1]))
		switch string(f[0]) {
		case "Rss:":
			resident = n
		case "Private_Clean:", "Private_Dirty:":
			own += n
		}
	}
	return resident, own
}
