package bench

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// memoryInterval is short enough to catch the peak of a command.
const memoryInterval = 10 * time.Millisecond

// runMeasured runs a command that must succeed, and returns its standard output. The usage includes
// its child processes.
func runMeasured(b *testing.B, cmd *exec.Cmd) (usage, []byte) {
	b.Helper()
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	mustSucceed(b, cmd.Start())
	peak := watchPeak(b, memoryInterval, func() float64 { return treeMemory(cmd.Process.Pid) })
	err := cmd.Wait()
	used := usage{cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), mib: peak()}
	if err != nil {
		b.Fatalf("%s: %v\n%.2000s\n%.2000s", cmd, err, &stderr, &stdout)
	}
	return used, stdout.Bytes()
}

// usageDuring returns what a running process and its descendants use while f runs.
func usageDuring(b *testing.B, pid int, f func()) usage {
	peak := watchPeak(b, 10*memoryInterval, func() float64 { return treeMemory(pid) })
	before := treeTime(pid)
	f()
	return usage{cpu: treeTime(pid) - before, mib: peak()}
}

// processTree returns a process and its descendants.
func processTree(pid int) []int {
	tree := []int{pid}
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		children, _ := os.ReadFile(list) // empty if the thread has ended
		for field := range strings.FieldsSeq(string(children)) {
			child, _ := strconv.Atoi(field)
			tree = append(tree, processTree(child)...)
		}
	}
	return tree
}

func treeMemory(root int) (mib float64) {
	for _, pid := range processTree(root) {
		mib += resident(pid)
	}
	return mib
}

// treeTime includes the descendants that have exited. It reads the processes' CPU clocks, because
// a request can take less than a tick of /proc.
func treeTime(root int) (sum time.Duration) {
	const schedulerClock = 2 // CPUCLOCK_SCHED, as in clock_getcpuclockid(3)
	for _, pid := range processTree(root) {
		var own unix.Timespec
		if unix.ClockGettime(int32(^pid<<3|schedulerClock), &own) == nil {
			sum += time.Duration(own.Nano())
		}
		sum += statTime(pid, childrenTimeField)
	}
	return sum
}
