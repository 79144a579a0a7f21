package netns

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// usualRounds is the number of random faults if CHAOS_ROUNDS is not set.
const usualRounds = 4

// quietFor is how long the server must see no activity after quorum is lost. It spans many polls
// and several leases.
const quietFor = 5 * time.Second

// drainWithin is the time limit for all items to arrive at the end.
const drainWithin = time.Minute

// One cluster goes through all faults, so that each fault meets the state left by the previous
// one. The cluster must converge after each, and deliveries are checked at the end.
func TestFiveNodesSurviveFaults(t *testing.T) {
	t.Parallel() // the only parallel test in this process's namespaces
	needNamespaces(t)
	a := newArena(t)
	step := func(name string, do func(ctx context.Context) (string, error)) bool {
		return t.Run(name, func(t *testing.T) {
			story, err := do(t.Context())
			if err != nil {
				t.Fatalf("%s: %v", story, err)
			}
			ending, err := a.converged(t.Context())
			if err != nil {
				t.Fatalf("%s: does not converge: %v", story, err)
			}
			err = errors.Join(a.unquarantine(t.Context()), a.move(t.Context()), a.remember(t.Context()))
			if err != nil {
				t.Fatalf("%s: %v", story, err)
			}
			t.Logf("%s; %s", story, ending)
		})
	}
	good := true
	for _, f := range faults() {
		if good {
			good = step("owner/"+f.name, func(ctx context.Context) (string, error) { return a.strikeOwner(ctx, f) })
		}
	}
	for _, f := range faults() {
		if good && f.leader {
			good = step("leader/"+f.name, func(ctx context.Context) (string, error) { return a.strikeLeader(ctx, f) })
		}
	}
	for _, s := range []struct {
		name string
		do   func(ctx context.Context) (string, error)
	}{
		{"leader is cut off", a.isolateLeader},
		{"two of five are dead", a.killTwo},
		{"three of five are dead", a.killThree},
	} {
		if good {
			good = step(s.name, s.do)
		}
	}
	for round := range rounds(t) {
		if good {
			good = step(fmt.Sprintf("mixed/%d", round+1), a.mixed)
		}
	}
	t.Run("verdict", a.verdict)
}

func rounds(t *testing.T) int {
	given := os.Getenv("CHAOS_ROUNDS")
	if given == "" {
		return usualRounds
	}
	n, err := strconv.Atoi(given)
	if err != nil {
		t.Fatalf("CHAOS_ROUNDS: %v", err)
	}
	return n
}

// strikeOwner injects the fault into the owner, if it has the process that the fault targets.
func (a *arena) strikeOwner(ctx context.Context, f fault) (string, error) {
	owner, _, err := a.roles(ctx)
	if err != nil {
		return "", err
	}
	if !a.has(owner, f.part) {
		return fmt.Sprintf("*** NOT TESTED: %q: this build has no %s process", f.name, f.part), nil
	}
	return a.strike(ctx, f, owner)
}

// strikeLeader injects the fault into the Raft leader, whether or not it is the owner.
func (a *arena) strikeLeader(ctx context.Context, f fault) (string, error) {
	_, leader, err := a.roles(ctx)
	if err != nil {
		return "", err
	}
	return a.strike(ctx, f, leader)
}

// has reports whether the node currently has a process of the given part.
func (a *arena) has(i int, part cluster.Part) bool {
	if part == "" {
		return true
	}
	pids, err := a.c.Nodes[i].PIDs(part)
	return err == nil && len(pids) > 0
}

func (a *arena) isolateLeader(ctx context.Context) (string, error) {
	_, leader, err := a.roles(ctx)
	if err != nil {
		return "", err
	}
	if err := a.net.partition(leader); err != nil {
		return "", errors.Join(err, a.net.healPartition(leader))
	}
	began := time.Now()
	story := a.c.Nodes[leader].Name + " was the leader and is partitioned from the other nodes"
	took, err := until(ctx, takeoverWithin, func(ctx context.Context) error {
		s := a.view(ctx, leader)
		if s == nil || s.Cluster.Leader == a.c.Nodes[leader].Name {
			return errors.New("no new leader has been elected")
		}
		if owner := hostStatus(s); owner.State != "running" || owner.Owner == a.c.Nodes[leader].Name {
			return errors.New(describe(s))
		}
		return nil
	})
	story += fmt.Sprintf("; new leader after %d ms", took.Milliseconds())
	pause.For(ctx, beyondLease-time.Since(began))
	return story, errors.Join(err, a.net.healPartition(leader), a.revive(leader))
}

// killTwo kills the owner and the leader. If they are the same node, it kills one other node too.
func (a *arena) killTwo(ctx context.Context) (string, error) {
	owner, leader, err := a.roles(ctx)
	if err != nil {
		return "", err
	}
	dead := []int{owner, leader}
	if owner == leader {
		dead[1] = (owner + 1) % nodes
	}
	for _, i := range dead {
		err = errors.Join(err, a.c.Nodes[i].Kill())
	}
	if err != nil {
		return "", err
	}
	story := fmt.Sprintf("%s and %s are dead, the owner and the leader among them", a.c.Nodes[dead[0]].Name, a.c.Nodes[dead[1]].Name)
	to, took, err := a.takenOver(ctx, dead)
	if err == nil {
		story += fmt.Sprintf("; %s runs %s after %d ms", a.c.Nodes[to].Name, host, took.Milliseconds())
	}
	for _, i := range dead {
		err = errors.Join(err, a.revive(i))
	}
	return story, err
}

// killThree leaves only the owner and one other node. They must stop when their leases expire,
// and report why.
func (a *arena) killThree(ctx context.Context) (string, error) {
	owner, _, err := a.roles(ctx)
	if err != nil {
		return "", err
	}
	var dead []int
	for k := range 3 {
		i := (owner + 1 + k) % nodes
		dead = append(dead, i)
		err = errors.Join(err, a.c.Nodes[i].Kill())
	}
	if err != nil {
		return "", err
	}
	story := fmt.Sprintf("only the owner %s and one other node are left", a.c.Nodes[owner].Name)
	quiet, err := a.quiet(ctx)
	if err == nil {
		story += fmt.Sprintf("; server activity stopped after %d ms", quiet.Milliseconds())
		err = a.reportsNoQuorum(owner)
	}
	for _, i := range dead {
		err = errors.Join(err, a.revive(i))
	}
	return story, err
}

// quiet waits until the lease must have expired, then checks that no node contacts the server.
// It returns the time of the last contact.
func (a *arena) quiet(ctx context.Context) (time.Duration, error) {
	began := time.Now()
	size, last := int64(-1), began
	_, err := until(ctx, takeoverWithin+quietFor, func(context.Context) error {
		info, err := os.Stat(a.ftp.log())
		if err != nil {
			return err
		}
		if info.Size() != size {
			size, last = info.Size(), time.Now()
		}
		if time.Since(last) < quietFor {
			return errors.New("a node is contacting the server without a quorum")
		}
		return nil
	})
	if err == nil && last.Sub(began) > takeoverWithin {
		err = fmt.Errorf("a node contacted the server %v after quorum was lost", last.Sub(began))
	}
	return last.Sub(began), err
}

// reportsNoQuorum checks that `fairlead status` on the node reports the lost quorum.
func (a *arena) reportsNoQuorum(i int) error {
	n := a.c.Nodes[i]
	out, err := a.cli.Try("status", "--address", "unix:"+n.Socket())
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		return fmt.Errorf("fairlead status: %w", err)
	}
	if !strings.Contains(strings.ToLower(out), "quorum") {
		return fmt.Errorf("fairlead status on %s does not mention the quorum:\n%s", n.Name, out)
	}
	return nil
}

// mixed injects one fault, or two simultaneous faults on two nodes, which preserves the quorum.
func (a *arena) mixed(ctx context.Context) (string, error) {
	owner, leader, err := a.roles(ctx)
	if err != nil {
		return "", err
	}
	all := faults()
	victims := []int{[]int{owner, leader, a.rng.IntN(nodes)}[a.rng.IntN(3)]}
	if a.rng.IntN(2) == 0 {
		victims = append(victims, (victims[0]+1+a.rng.IntN(nodes-1))%nodes)
	}
	stories := make([]string, len(victims))
	errs := make([]error, len(victims))
	done := make(chan struct{}, len(victims))
	for k, i := range victims {
		f := all[a.rng.IntN(len(all))]
		if !a.has(i, f.part) {
			f = all[2] // all processes killed: every node has some
		}
		f.takeover = false // the other fault may prevent a takeover
		if f.hold == 0 {
			f.hold = time.Duration(1000+a.rng.IntN(3000)) * time.Millisecond
		}
		go func() { // exits within the fault's time limits
			defer func() { done <- struct{}{} }()
			stories[k], errs[k] = a.strike(ctx, f, i)
		}()
	}
	for range victims {
		<-done
	}
	return strings.Join(stories, ", and "), errors.Join(errs...)
}

// verdict waits for all items to arrive and checks the whole run.
func (a *arena) verdict(t *testing.T) {
	in, err := a.feed.stop()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := until(t.Context(), drainWithin, func(context.Context) error {
		left, err := os.ReadDir(a.ftp.folder("out"))
		if err != nil {
			return err
		}
		if len(left) > 0 {
			return fmt.Errorf("%d files are still at the source, such as %s", len(left), left[0].Name())
		}
		return nil
	}); err != nil {
		t.Error(err)
	}
	if err := a.remember(t.Context()); err != nil {
		t.Error(err)
	}
	// All work has stopped, so the files and the log no longer change.
	if err := a.c.Close(); err != nil {
		t.Error(err)
	}
	a.checkArrivals(t, in)
	a.checkLog(t)
}

func (a *arena) checkArrivals(t *testing.T, in []cluster.Item) {
	arrived, err := a.ftp.arrivals()
	if err != nil {
		t.Fatal(err)
	}
	var hashes []string
	for source, names := range arrived {
		if len(names) > 1 {
			t.Errorf("%s arrived as %v", source, names)
		}
		for _, name := range names {
			data, err := os.ReadFile(filepath.Join(a.ftp.folder("in"), name))
			if err != nil {
				t.Fatal(err)
			}
			hashes = append(hashes, cluster.Hash(data))
		}
	}
	v := cluster.Judge(in, hashes)
	t.Log(v)
	if !v.OK() {
		t.Errorf("%v\n%s", v, strings.Join(v.Problems, "\n"))
	}
}

func (a *arena) checkLog(t *testing.T) {
	commands := a.ftp.commands(t)
	o := checkOverlaps(commands)
	t.Logf("%d commands from %d successive owners, %d epochs; %d commands were in flight when their node failed",
		len(commands), len(o.owners), len(a.owners), len(o.late))
	for _, c := range o.late {
		t.Logf("in flight, line %d: %s (reply %d)", c.line, c.text, c.reply)
	}
	for _, v := range o.violations[:min(len(o.violations), 10)] {
		t.Errorf("two owners at a time: %s", v)
	}
	history, err := a.history()
	if err != nil {
		t.Fatal(err)
	}
	if wrong := checkOrder(o, history); wrong != "" {
		t.Error(wrong)
	}
	if twice := checkRenames(commands); len(twice) > 0 {
		t.Errorf("sent twice: %v", slices.Clip(twice[:min(len(twice), 10)]))
	}
}
