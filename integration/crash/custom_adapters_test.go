package crash

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/pythonenv"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// A Python adapter has the same guarantees as a Go adapter. The test kills the node at every
// step, and the adapter's processes at the steps that involve them. It does not run beside
// the other tests, whose nodes would leave Python too little CPU to start in time.
func TestPythonAdapterDeliversOnceAcrossCrashes(t *testing.T) {
	interpreter := pythonenv.Interpreter(t)
	w := newWorld(t)
	install := func(t *testing.T, name string) *campaign {
		c := between(t, w.source(t, python, name), w.destination(t, python, name))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		cmd := exec.CommandContext(ctx, interpreter, "-m", "fairlead_sdk", "examples/folder.py",
			"-o", filepath.Join(c.node.own(), "fairlead-adapter-"+python))
		cmd.Dir = "../../sdk/python"
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		c.node.kill() // the restarted node finds the adapter
		c.node.start()
		c.node.deploy(plan(python, c.from.endpoint(), polled(python), python, c.to.endpoint(), ""))
		return c
	}
	t.Run("node", func(t *testing.T) {
		t.Parallel()
		c := install(t, "python-node")
		for _, step := range exchange.Failpoints {
			c.crash(step, 3)
		}
		c.epilogue()
	})
	// The steps before and after each of the adapter's replies.
	for host, steps := range map[string][]exchange.Failpoint{
		sourceHost: {exchange.AtOffered, exchange.AtTaken, exchange.AtSettling, exchange.AtSettled},
		sinkHost:   {exchange.AtSending, exchange.AtSent},
	} {
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			if testing.Short() {
				t.Skip("-short covers only node crashes")
			}
			c := install(t, "python-"+host)
			for _, step := range steps {
				c.crashHandler(host, step, 2)
			}
			c.epilogue()
		})
	}
}

// A node switches to a rebuilt adapter binary while items are in flight.
func TestRebuiltAdapterDeliversOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c := newCampaign(t, w, "rebuilt", "file", "file")
	binary, err := os.ReadFile(filepath.Join(testcluster.Current(t).Adapters, "fairlead-adapter-file"))
	if err != nil {
		t.Fatal(err)
	}
	for build := range 3 {
		before := map[string]int{sourceHost: c.node.handler(sourceHost), sinkHost: c.node.handler(sinkHost)}
		c.put()
		// Bytes appended to an executable do not affect how it runs.
		binary = append(bytes.Clone(binary), byte(build))
		staged := filepath.Join(c.node.own(), ".new")
		if err := os.WriteFile(staged, binary, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(staged, filepath.Join(c.node.own(), "fairlead-adapter-file")); err != nil {
			t.Fatal(err)
		}
		batches := 0
		await.Success(t, answerWithin, func() error {
			if batches++; batches < 10 {
				c.put() // keep items in flight
			}
			for host, pid := range before {
				if h := c.node.running()[host].Handlers; len(h) != 1 || h[0].PID == 0 || h[0].PID == pid {
					return errors.New("host " + host + " still runs the old binary")
				}
			}
			return nil
		})
		c.settled()
	}
}
