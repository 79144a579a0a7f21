package bench

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// costs records the resources that each process uses for a benchmark's messages.
type costs struct {
	// processes holds PIDs by role: broker, node, adapter, client.
	processes map[string][]int
	spent     map[string]cost
	// syncs holds a counter for each role, if the system allows that.
	syncs map[string]func() int64
	// proxy, if set, counts round trips. roundTrips holds them by prefix.
	proxy      *delayproxy.Proxy
	roundTrips map[string]int64
}

// cost counts CPU time, context switches, and read, write and sync system calls.
type cost struct {
	time                           time.Duration
	switches, reads, writes, syncs int64
}

// newCosts finds the processes of a server and of a cluster's nodes; either may be nil. The client
// is this process.
func newCosts(b *testing.B, s *testserver.Server, c *testcluster.Cluster) costs {
	b.Helper()
	found := map[string][]int{"client": {os.Getpid()}}
	if s != nil {
		found["broker"] = processesOf(s.Dir)
	}
	var nodes []*cluster.Node
	if c != nil {
		nodes = c.Nodes
	}
	for _, n := range nodes {
		all, err := n.Processes()
		if err != nil {
			b.Fatal(err)
		}
		for _, p := range all {
			switch p.Part {
			case cluster.Runtime:
				found["node"] = append(found["node"], p.PID)
			case cluster.Plugin:
				found["adapter"] = append(found["adapter"], p.PID)
			}
		}
	}
	syncs := map[string]func() int64{}
	for role, pids := range found {
		total, err := countEvents(b, pids, "syscalls/sys_enter_fsync", "syscalls/sys_enter_fdatasync", "syscalls/sys_enter_syncfs")
		if err != nil {
			b.Logf("syncs are not counted: %v", err)
			syncs = nil
			break
		}
		syncs[role] = total
	}
	return costs{processes: found, spent: map[string]cost{}, syncs: syncs, roundTrips: map[string]int64{}}
}

// processesOf returns the processes that have a directory in their command line.
func processesOf(dir string) (pids []int) {
	all, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range all {
		line, err := os.ReadFile(file)
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		if err == nil && bytes.Contains(line, []byte(dir)) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// count adds the resources used while f runs, keyed by prefix and role.
func (c costs) count(prefix string, f func()) {
	before := map[string]cost{}
	for part := range c.processes {
		before[part] = c.total(part)
	}
	if c.proxy != nil {
		start := c.proxy.RoundTrips()
		defer func() { c.roundTrips[prefix] += c.proxy.RoundTrips() - start }()
	}
	f()
	for part := range c.processes {
		now, sum := c.total(part), c.spent[prefix+part]
		sum.time += now.time - before[part].time
		sum.switches += now.switches - before[part].switches
		sum.reads += now.reads - before[part].reads
		sum.writes += now.writes - before[part].writes
		sum.syncs += now.syncs - before[part].syncs
		c.spent[prefix+part] = sum
	}
}

// report adds the costs of one message to the benchmark's metrics.
func (c costs) report(b *testing.B, messages int) {
	for prefix, n := range c.roundTrips {
		b.ReportMetric(float64(n)/float64(messages), prefix+"round-trips")
	}
	for part, spent := range c.spent {
		if c.syncs != nil {
			b.ReportMetric(float64(spent.syncs)/float64(messages), part+"-syncs")
		}
		if spent.time == 0 {
			continue
		}
		b.ReportMetric(float64(spent.time.Microseconds())/float64(messages), part+"-µs")
		b.ReportMetric(float64(spent.switches)/float64(messages), part+"-switches")
		b.ReportMetric(float64(spent.reads)/float64(messages), part+"-reads")
		b.ReportMetric(float64(spent.writes)/float64(messages), part+"-writes")
	}
}

func (c costs) total(role string) (sum cost) {
	if c.syncs != nil {
		sum.syncs = c.syncs[role]()
	}
	for _, pid := range c.processes[role] {
		sum.time += processTime(pid)
		io := numbersOf(fmt.Sprintf("/proc/%d/io", pid))
		sum.reads += io["syscr"]
		sum.writes += io["syscw"]
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid))
		for _, file := range threads {
			status := numbersOf(file)
			sum.switches += status["voluntary_ctxt_switches"] + status["nonvoluntary_ctxt_switches"]
		}
	}
	return sum
}

// numbersOf reads the lines "NAME: NUMBER" of a file. It is empty if the process or thread has ended.
func numbersOf(file string) map[string]int64 {
	text, err := os.ReadFile(file)
	numbers := map[string]int64{}
	if err != nil {
		return numbers
	}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(line, ":")
		if n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64); err == nil {
			numbers[name] = n
		}
	}
	return numbers
}
