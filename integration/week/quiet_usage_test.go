//go:build linux

package week

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/prometheus/procfs"
)

// measureFor covers one poll of most flows.
const measureFor = 30 * time.Second

// A usage is what one process needs while it has no work.
type usage struct {
	pid  int
	name string
	// memory is the resident size in bytes.
	memory, files int
	// cpu is a percentage of one core.
	cpu float64
}

// measure returns the usage of the nodes' processes. The test must not call the nodes meanwhile.
func (w *week) measure(t *testing.T) []usage {
	var all []usage
	for _, n := range w.cluster.Nodes {
		processes, err := n.Processes()
		must(t, err)
		for _, p := range processes {
			all = append(all, usage{pid: p.PID, name: n.Name + " " + cmp.Or(p.Adapter, string(p.Part))})
		}
	}
	before := map[int]float64{}
	for _, u := range all {
		if stat, _, err := readProcess(u.pid); err == nil {
			before[u.pid] = stat.CPUTime()
		}
	}
	idle(t, measureFor)
	var measured []usage
	for _, u := range all {
		stat, files, err := readProcess(u.pid)
		if err != nil {
			continue // the process has ended
		}
		u.memory, u.files = stat.ResidentMemory(), files
		u.cpu = 100 * (stat.CPUTime() - before[u.pid]) / measureFor.Seconds()
		measured = append(measured, u)
	}
	return measured
}

func readProcess(pid int) (stat procfs.ProcStat, files int, err error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return stat, 0, err
	}
	if stat, err = p.Stat(); err != nil {
		return stat, 0, err
	}
	files, err = p.FileDescriptorsLen()
	return stat, files, err
}

// compareUsage returns a table of the processes that run at the end.
func compareUsage(first, last []usage) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "process\tPID\tMiB\t\tfiles\t\t% CPU\t")
	for _, end := range last {
		var start usage // stays zero for a process that began later
		if i := slices.IndexFunc(first, func(u usage) bool { return u.pid == end.pid }); i >= 0 {
			start = first[i]
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%d\t%d\t%.2f\t%.2f\n",
			end.name, end.pid, start.memory>>20, end.memory>>20, start.files, end.files, start.cpu, end.cpu)
	}
	table.Flush()
	return text.String()
}
