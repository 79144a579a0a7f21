package guardian

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/internal/lib/procscan"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// certified fails unless the notice contains the valid proof for the runtime that printed
// the given line.
func certified(t *testing.T, notice, runtime string) {
	t.Helper()
	secret, err := hex.DecodeString(field(t, notice, "proof"))
	if err != nil || len(secret) != 32 {
		t.Fatalf("%q: proof %x, %v, want 32 bytes", notice, secret, err)
	}
	sum := sha256.Sum256(secret)
	if got := field(t, runtime, "certifier"); got != hex.EncodeToString(sum[:]) {
		t.Errorf("the proof does not fit the certifier %s of %q", got, runtime)
	}
	if field(t, notice, "node") != "node-a" || field(t, notice, "lock") != "free" || field(t, notice, "zombies") != "0" {
		t.Errorf("%q, want the inherited lock to be free and no zombies", notice)
	}
}

// hashicorp/go-plugin#136: a kill leaves grandchildren. Here they are in groups and sessions
// of their own, some without a living parent, and ignore every signal.
func TestEveryDescendantIsDeadAndReapedBeforeTheNotice(t *testing.T) {
	st := play(t, spec{Scenario: "family", Dir: t.TempDir()})
	for range 4 {
		st.expect(t, "descendant ")
	}
	first := st.runtime(t, 1)
	begun := time.Now()
	kill(t, pidOf(t, first), unix.SIGKILL)
	notice := st.expect(t, "notice ")
	t.Logf("from the kill to the notice: %v", time.Since(begun))
	certified(t, notice, first)
	if got := field(t, notice, "peers"); got != "leader:1,other:2" {
		t.Errorf("notified %q, want the peers in the runtime's order", got)
	}
	if got := field(t, notice, "reason"); got != "runtime was terminated by signal 9 (killed)" {
		t.Errorf("reason %q", got)
	}
	second := st.runtime(t, 2)
	if field(t, first, "certifier") == field(t, second, "certifier") {
		t.Error("two runtimes have the same certifier")
	}
	st.signal(t, unix.SIGTERM)
	certified(t, st.expect(t, "notice "), second)
	st.over(t, 0)
}

// runtime returns the first line that the given runtime printed.
func (st *stage) runtime(t *testing.T, life int) string {
	t.Helper()
	begin := "runtime " + string(rune('0'+life)) + " "
	for _, line := range st.heard {
		if strings.HasPrefix(line, begin) {
			return line
		}
	}
	return st.expect(t, begin)
}

// hashicorp/go-plugin#10: the host dies, but the plugin continues and uses processor time.
func TestRuntimeDiesWithItsGuardian(t *testing.T) {
	// Only the kernel can kill the runtime that never attaches. The link's test covers the
	// other way.
	for _, scenario := range []string{"", "deaf"} {
		st := play(t, spec{Scenario: scenario, Dir: t.TempDir()})
		st.expect(t, "runtime 1 ")
		st.signal(t, unix.SIGKILL)
		st.over(t, -1)
	}
}

// risa-labs-inc/BossConsole#131: 434 orphans after 19 days, because the reaper read the
// wrong table. spiffe/spire#93: each restart of the host adds a set of plugins.
func TestCrashLoopLeavesNoProcesses(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "every-life"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	st := play(t, spec{Scenario: "family", Dir: dir})
	const lives = 8
	for life := 1; life <= lives; life++ {
		for st.count("descendant ") < 4*life {
			st.expect(t, "descendant ")
		}
		kill(t, pidOf(t, st.runtime(t, life)), unix.SIGKILL)
		st.expect(t, "notice ")
	}
	for st.count("descendant ") < 4*(lives+1) {
		st.expect(t, "descendant ")
	}
	alive := 0
	for _, line := range st.heard {
		if pid, ok := strings.CutPrefix(line, "descendant "); ok {
			if _, err := os.Stat("/proc/" + pid); err == nil {
				alive++
			}
		}
	}
	if alive != 4 {
		t.Errorf("%d descendants live after %d crashes, want the last runtime's 4", alive, lives)
	}
	st.signal(t, unix.SIGTERM)
	st.over(t, 0) // and no process is left
}

func TestSurvivorBlocksNoticeAndRestart(t *testing.T) {
	st := play(t, spec{Scenario: "family", Dir: t.TempDir(), Spare: true, SweepLimit: 50 * time.Millisecond})
	for range 4 {
		st.expect(t, "descendant ")
	}
	first := st.runtime(t, 1)
	before := len(st.heard)
	kill(t, pidOf(t, first), unix.SIGKILL)
	pids := parentsFirst(st.descendants(t))
	for i, pid := range pids {
		if i == len(pids)-1 {
			// The guardian has searched many times by now, at least once after each death.
			if n := st.count("notice "); n > 0 || len(st.heard) != before {
				t.Fatalf("notice sent before the last descendant was dead:\n%s", strings.Join(st.heard[before:], "\n"))
			}
		}
		kill(t, pid, unix.SIGKILL)
		if i < len(pids)-1 {
			waitGone(t, pid)
			st.drain()
		}
	}
	certified(t, st.expect(t, "notice "), first)
	st.runtime(t, 2)
	st.signal(t, unix.SIGTERM)
	st.over(t, 0)
}

// Even then, a stop is bounded, and no notice is sent.
func TestStopGivesUpOnUnkillableProcesses(t *testing.T) {
	st := play(t, spec{Scenario: "family", Dir: t.TempDir(), Spare: true, SweepLimit: 50 * time.Millisecond})
	for range 4 {
		st.expect(t, "descendant ")
	}
	st.runtime(t, 1)
	st.signal(t, unix.SIGTERM)
	if line := st.expect(t, "guardian: "); !strings.Contains(line, "processes still alive after SIGKILL") || !strings.Contains(line, "spared") {
		t.Errorf("%q does not name the remaining processes and the cause", line)
	}
	for _, pid := range st.descendants(t) {
		kill(t, pid, unix.SIGKILL)
	}
	st.over(t, 98)
	if n := st.count("notice "); n > 0 {
		t.Error("peers were notified of an unconfirmed death")
	}
}

func TestInvalidConfigStopsGuardian(t *testing.T) {
	st := play(t, spec{Scenario: "refuse", Dir: t.TempDir()})
	st.over(t, 2)
	if n := st.count("runtime "); n != 1 {
		t.Errorf("started %d times, want once", n)
	}
}

// A Go panic has the same exit status as an invalid configuration.
func TestPanicIsNotMistakenForInvalidConfig(t *testing.T) {
	st := play(t, spec{Scenario: "panic", Dir: t.TempDir()})
	st.expect(t, "runtime 1 ")
	if notice := st.expect(t, "notice "); field(t, notice, "reason") != "runtime exited with status 2" {
		t.Errorf("%q", notice)
	}
	st.runtime(t, 2)
	st.signal(t, unix.SIGTERM)
	st.over(t, 0)
}

func TestCleanRuntimeExitStopsGuardian(t *testing.T) {
	st := play(t, spec{Scenario: "done", Dir: t.TempDir()})
	if slack := field(t, st.expect(t, "slack="), "slack"); slack != timerSlack.String() {
		t.Errorf("the runtime's timers may be late by %s, want %v", slack, timerSlack)
	}
	st.expect(t, "notice ")
	st.over(t, 0)
}

// hangAfter also limits how long a healthy runtime may take to start.
const hangAfter = 2 * time.Second

func TestHungRuntimeIsKilledAndABusyOneIsNot(t *testing.T) {
	t.Parallel()
	st := play(t, spec{Dir: t.TempDir(), HangAfter: hangAfter})
	first := st.runtime(t, 1)
	st.expect(t, "still here") // after three times HangAfter, with heartbeats
	kill(t, pidOf(t, first), unix.SIGSTOP)
	notice := st.expect(t, "notice ")
	certified(t, notice, first)
	if !strings.Contains(field(t, notice, "reason"), "it hung (no heartbeat for "+hangAfter.String()+")") {
		t.Errorf("%q does not say that it hung", notice)
	}
	st.runtime(t, 2)
	st.signal(t, unix.SIGTERM)
	st.over(t, 0)
}

// Time during which the guardian was stopped must not count toward the hang timeout.
func TestStoppedGuardianDoesNotBlameTheRuntime(t *testing.T) {
	t.Parallel()
	st := play(t, spec{Dir: t.TempDir(), HangAfter: hangAfter})
	st.runtime(t, 1)
	st.signal(t, unix.SIGSTOP)
	st.expect(t, "still here") // after three times HangAfter
	st.signal(t, unix.SIGCONT)
	st.signal(t, unix.SIGTERM)
	st.expect(t, "signal terminated")
	st.over(t, 0)
	if n := st.count("runtime "); n != 1 {
		t.Errorf("started %d times, want once", n)
	}
}

func (st *stage) descendants(t *testing.T) []int {
	t.Helper()
	var pids []int
	for _, line := range st.heard {
		if rest, ok := strings.CutPrefix(line, "descendant "); ok {
			pids = append(pids, pidOf(t, "pid="+rest))
		}
	}
	return pids
}

// drain reads the lines printed so far.
func (st *stage) drain() {
	for {
		select {
		case line, ok := <-st.lines:
			if !ok {
				return
			}
			st.heard = append(st.heard, line)
		default:
			return
		}
	}
}

// parentsFirst orders two generations of processes. A child that is killed before its parent stays
// a zombie, because these parents do not reap.
func parentsFirst(pids []int) []int {
	var parents, children []int
	for _, pid := range pids {
		if slices.Contains(pids, procscan.Stat(pid).Parent) {
			children = append(children, pid)
		} else {
			parents = append(parents, pid)
		}
	}
	return append(parents, children...)
}

// waitGone waits until the process has been reaped.
func waitGone(t *testing.T, pid int) {
	t.Helper()
	await.Until(t, fmt.Sprintf("process %d is reaped", pid), func() bool {
		return procscan.Stat(pid).Name == ""
	})
}
