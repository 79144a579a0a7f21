package integration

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
	"github.com/fairlead-io/fairlead/internal/testcluster"
)

// costs records the resources that each process uses for a benchmark's messages.
type costs struct {
	// processes holds PIDs by role: broker, node, adapter, client.
	processes map[string][]int
	spent     map[string]cost
}

// cost counts CPU time, context switches, and read and write system calls.
type cost struct {
	time                    time.Duration
	switches, reads, writes int64
}

// newCosts finds the processes of a server and of a cluster's nodes. The client is this process.
func newCosts(b *testing.B, s *server, c *testcluster.Cluster) costs {
	b.Helper()
	found := map[string][]int{"client": {os.Getpid()}, "broker": processesOf(s.Dir)}
	for _, n := range c.Nodes {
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
	return costs{processes: found, spent: map[string]cost{}}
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
	for part, pids := range c.processes {
		before[part] = costOf(pids)
	}
	f()
	for part, pids := range c.processes {
		now, sum := costOf(pids), c.spent[prefix+part]
		sum.time += now.time - before[part].time
		sum.switches += now.switches - before[part].switches
		sum.reads += now.reads - before[part].reads
		sum.writes += now.writes - before[part].writes
		c.spent[prefix+part] = sum
	}
}

// report adds the costs of one message to the benchmark's metrics.
func (c costs) report(b *testing.B, messages int) {
	for part, spent := range c.spent {
		if spent.time == 0 {
			continue
		}
		b.ReportMetric(float64(spent.time.Microseconds())/float64(messages), part+"-µs")
		b.ReportMetric(float64(spent.switches)/float64(messages), part+"-switches")
		b.ReportMetric(float64(spent.reads)/float64(messages), part+"-reads")
		b.ReportMetric(float64(spent.writes)/float64(messages), part+"-writes")
	}
}

func costOf(pids []int) (sum cost) {
	for _, pid := range pids {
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
