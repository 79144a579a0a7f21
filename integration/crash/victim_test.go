package crash

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/slots"
	"github.com/fairlead-io/fairlead/internal/testkit/solo"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

const (
	// answerWithin is the timeout for output from a node under test. Startup takes one to two
	// seconds, and the machine may be busy.
	answerWithin = await.Limit
	// settledWithin is the timeout for all items to reach their destination.
	settledWithin = await.Limit
)

// victim is the node under test. Its directory persists across restarts. It runs in the test binary
// instead of bin/fairlead, so that it can crash at an exact step.
type victim struct {
	t      testing.TB
	name   string
	dir    string // short, because of the socket
	client *api.Client
	// wrap, if set, rewrites the node's command line.
	wrap func(command []string) []string

	cmd    *exec.Cmd
	in     io.WriteCloser
	output chan string   // closed when the process has closed its output
	done   chan struct{} // closed when the process has been reaped
}

// newVictim starts a single-node cluster with the named adapters.
func newVictim(t testing.TB, adapters ...string) *victim {
	t.Helper()
	return newVictims(t, 1, adapters...)[0]
}

// newVictims writes the node files of a cluster and starts its nodes.
func newVictims(t testing.TB, count int, adapters ...string) []*victim {
	t.Helper()
	nodes := configureVictims(t, count, adapters...)
	for _, v := range nodes {
		v.launch()
	}
	for _, v := range nodes {
		v.expect(saysStarted)
	}
	return nodes
}

// configureVictims writes the node files of a cluster.
func configureVictims(t testing.TB, count int, adapters ...string) []*victim {
	t.Helper()
	if count > 1 { // a lone node gets its hosts back after a missed lease
		solo.Require(t)
	}
	slots.Take(t)
	installed := testcluster.AdapterDir(t, adapters...)
	nodes, join, ports := make([]*victim, count), make([]string, count), make([]int, count)
	for i := range nodes {
		v := &victim{t: t, dir: testcluster.TempDir(t), name: "node-" + string(rune('a'+i))}
		port, release, err := freeport.Take(3)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(release)
		testcluster.LogOnFailure(t, v.log())
		t.Cleanup(v.clean)
		nodes[i], ports[i], join[i] = v, port, fmt.Sprintf("%q", fmt.Sprintf("127.0.0.1:%d", port))
	}
	for i, v := range nodes {
		if err := os.Mkdir(v.own(), 0o755); err != nil {
			t.Fatal(err)
		}
		file := fmt.Sprintf(`
node: {name: %s, data_dir: %q, adapter_dirs: [%q, %q], take_rebuilt: true}
listen: {gossip: "127.0.0.1:%d", cluster: "127.0.0.1:%d", http: "127.0.0.1:%d", socket: %q}
cluster: {name: crash, bootstrap_expect: %d, join: [%s], profile: local}
`, v.name, v.data(), v.own(), installed, ports[i], ports[i]+1, ports[i]+2, v.socket(), count, strings.Join(join, ", "))
		if err := os.WriteFile(v.file(), []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		var err error
		if v.client, err = api.Dial("unix:" + v.socket()); err != nil {
			t.Fatal(err)
		}
	}
	return nodes
}

// own returns this node's private adapter directory.
func (v *victim) own() string    { return filepath.Join(v.dir, "adapters") }
func (v *victim) data() string   { return filepath.Join(v.dir, "data") }
func (v *victim) socket() string { return filepath.Join(v.dir, "sock") }
func (v *victim) file() string   { return filepath.Join(v.dir, "node.yaml") }
func (v *victim) log() string    { return filepath.Join(v.dir, "log") }

// start starts the node and waits until it is serving.
func (v *victim) start() {
	v.t.Helper()
	v.launch()
	v.expect(saysStarted)
}

// launch starts the node's process.
func (v *victim) launch() {
	v.t.Helper()
	self, err := os.Executable()
	if err != nil {
		v.t.Fatal(err)
	}
	log, err := os.OpenFile(v.log(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		v.t.Fatal(err)
	}
	defer log.Close()
	command := []string{self}
	if v.wrap != nil {
		command = v.wrap(command)
	}
	v.cmd = exec.Command(command[0], command[1:]...)
	// Under -race, make a data race terminate the node. It would go unnoticed in the log.
	v.cmd.Env = append(os.Environ(), nodeEnv+"="+v.file(), "GORACE=halt_on_error=1")
	v.cmd.Stderr = log
	if v.in, err = v.cmd.StdinPipe(); err != nil {
		v.t.Fatal(err)
	}
	out, err := v.cmd.StdoutPipe()
	if err != nil {
		v.t.Fatal(err)
	}
	if err := v.cmd.Start(); err != nil {
		v.t.Fatal(err)
	}
	v.output, v.done = make(chan string, 16), make(chan struct{})
	go v.listen(out, v.cmd, v.output, v.done) // ends with the process, which clean kills
}

// listen forwards the process's output and reaps the process.
func (v *victim) listen(out io.Reader, cmd *exec.Cmd, says chan<- string, done chan<- struct{}) {
	defer close(done)
	defer close(says)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		says <- lines.Text()
	}
	_ = cmd.Wait() // callers check ProcessState
}

// expect waits for the node to print one of the wanted lines, and returns it.
func (v *victim) expect(want ...string) string {
	v.t.Helper()
	select {
	case got, ok := <-v.output:
		if !ok {
			<-v.done
			v.t.Fatalf("the node exited (%v) before printing %q", v.cmd.ProcessState, want)
		}
		if !slices.Contains(want, got) {
			v.t.Fatalf("the node printed %q, want %q", got, want)
		}
		return got
	case <-time.After(answerWithin):
		v.t.Fatalf("the node did not print %q within %v", want, answerWithin)
		return ""
	}
}

// arm schedules a kill of pid for the given occurrence of the step.
func (v *victim) arm(step exchange.Failpoint, times, pid int) {
	v.t.Helper()
	if _, err := fmt.Fprintln(v.in, step, times, pid); err != nil {
		v.t.Fatal(err)
	}
	v.expect(saysArmed)
}

func (v *victim) pid() int { return v.cmd.Process.Pid }

// died waits until the node kills itself. Any other exit fails the test.
func (v *victim) died(step exchange.Failpoint, times int) {
	v.t.Helper()
	select {
	case <-v.done:
	case <-time.After(answerWithin):
		v.t.Fatalf("the node is still running after %v: step %q was not reached %d times", answerWithin, step, times)
	}
	if how := v.cmd.ProcessState.Sys().(syscall.WaitStatus); !how.Signaled() || how.Signal() != syscall.SIGKILL {
		v.t.Fatalf("the node exited with %v, want it killed at step %q", v.cmd.ProcessState, step)
	}
}

// dead reports whether the node's process has ended.
func (v *victim) dead() bool {
	select {
	case <-v.done:
		return true
	default:
		return false
	}
}

// kill kills the node and waits for it to exit.
func (v *victim) kill() {
	v.t.Helper()
	if err := v.cmd.Process.Kill(); err != nil {
		v.t.Fatal(err)
	}
	<-v.done // SIGKILL guarantees the exit
}

// clean kills the node and closes its client.
func (v *victim) clean() {
	if v.cmd != nil && v.cmd.Process != nil {
		_ = v.cmd.Process.Kill()
		<-v.done // SIGKILL guarantees the exit
	}
	if v.client != nil {
		v.client.Close()
	}
}

// deploy deploys and waits until every host runs.
func (v *victim) deploy(source string) {
	v.t.Helper()
	await.Success(v.t, answerWithin, func() error {
		ctx, cancel := context.WithTimeout(v.t.Context(), answerWithin)
		defer cancel()
		if _, err := v.client.Deploy(ctx, api.DeployRequest{Name: "crash.yaml", Source: source}); err != nil {
			return fmt.Errorf("deploy: %w", err)
		}
		return nil
	})
	v.running()
}

// running waits until every host runs and returns the hosts.
func (v *victim) running() (hosts map[string]api.HostStatus) {
	v.t.Helper()
	await.OrRetry(v.t, answerWithin, func() error {
		s, err := v.status()
		if err != nil {
			return err
		}
		hosts = map[string]api.HostStatus{}
		for _, h := range s.Hosts {
			hosts[h.Name] = h
			if h.State != "running" {
				return fmt.Errorf("host %s is %s: %s", h.Name, h.State, h.Reason)
			}
		}
		if len(hosts) == 0 {
			return errors.New("nothing is deployed")
		}
		return nil
	})
	return hosts
}

// handler returns the PID of the host's only handler.
func (v *victim) handler(host string) int {
	v.t.Helper()
	handlers := v.running()[host].Handlers
	if len(handlers) != 1 || handlers[0].PID == 0 {
		v.t.Fatalf("host %s has the handlers %+v, want one process", host, handlers)
	}
	return handlers[0].PID
}

func (v *victim) status() (*api.Status, error) {
	ctx, cancel := context.WithTimeout(v.t.Context(), answerWithin)
	defer cancel()
	return v.client.Status(ctx)
}

// unfinished describes the node's pending work, or returns nil if there is none. With a push
// source, delivered items may remain listed: if the node died after the broker confirmed but
// before recording that, the item is never redelivered and its fate expires a day later.
func (v *victim) unfinished(pushed bool) error {
	ctx, cancel := context.WithTimeout(v.t.Context(), answerWithin)
	defer cancel()
	list, err := v.client.Messages(ctx, api.MessageFilter{})
	if err != nil {
		return fmt.Errorf("list of messages: %w", err)
	}
	for _, m := range list.Messages {
		if !pushed || m.State != api.MessageDelivered {
			return fmt.Errorf("fates are left, such as %s of %q: %s, pending %v %s", m.ID, m.Name, m.State, m.Pending, m.Reason)
		}
	}
	s, err := v.client.Status(ctx)
	if err != nil {
		return err
	}
	for _, l := range s.ReceiveLocations {
		busy := l.InFlight + l.InDoubt + l.Suspended + l.Held
		if !pushed {
			busy += l.Settling
		}
		if busy > 0 {
			return fmt.Errorf("location %s has pending work: %+v", l.Name, l)
		}
	}
	return v.spooled()
}

// spooled describes the files left in the node's spools.
func (v *victim) spooled() error {
	for _, spool := range []string{"spool", "spool-remote"} {
		left, err := os.ReadDir(filepath.Join(v.data(), spool))
		if err != nil {
			return err
		}
		if len(left) > 0 {
			return fmt.Errorf("%d directories are left in %s, such as %s", len(left), spool, left[0].Name())
		}
	}
	return nil
}
