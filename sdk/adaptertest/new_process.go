package adaptertest

import (
	"context"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// In-process handlers share their process ID, start time and package variables. To find keys that
// depend on those, the check in this file runs itself again in a second test process, which reads
// the source of the first.

// handoverEnv is set in the second process, to the path of the handover.
const handoverEnv = "FAIRLEAD_ADAPTERTEST_HANDOVER"

// setupTimeout is the time that the second process gets to reach the check.
const setupTimeout = 2 * time.Minute

// handover is the file that the two processes share.
type handover struct {
	Properties json.RawMessage
	Epoch      uint64
	// Items has the content of each item, by name. The second process adds their Keys.
	Items map[string][]byte
	Keys  map[string]string
}

// InSecondProcess reports whether the kit started this process for [SourceCase].SecondProcess.
// That process reads the first one's source and never calls New, so a test can skip starting its server.
func InSecondProcess() bool { return os.Getenv(handoverEnv) != "" }

func newProcessCheck(c SourceCase, all *fixtures[SourceFixture]) Check {
	const duty = "After a failover, another process reads the source. A key that depends on the process, " +
		"such as on its start time or a counter, makes it deliver the item again."
	return NewCheck("keys are the same in a new process", duty, func(t testing.TB) {
		if !c.SecondProcess {
			t.Skip(notTested + "the case does not set SecondProcess")
		}
		if _, isTest := t.(gapReporter); !isTest {
			t.Skip(notTested + "a second process can only be started from go test")
		}
		check := &sourceCheck{SourceCase: c, t: t, put: map[string][]byte{}}
		if InSecondProcess() {
			check.reportKeys(os.Getenv(handoverEnv))
			return
		}
		check.f = all.get(t, nil)
		check.compareKeys()
	})
}

// compareKeys runs in the first process.
func (c *sourceCheck) compareKeys() {
	c.addSome()
	h := c.start()
	before := c.take(h, len(c.put))
	h.Kill()
	path := filepath.Join(c.t.TempDir(), "handover.json")
	handover{Properties: propertiesJSON(c.t, c.f.Properties), Epoch: epochs.Load(), Items: c.put}.write(c.t, path)
	h.awaitNextSecond()
	output, err := runAgain(c.t, handoverEnv+"="+path, setupTimeout+h.timeout)
	after := readHandover(c.t, path).Keys
	if after == nil {
		c.t.Logf("second process: %v: %q", err, output) // quoted, or tools would parse it as test results
		c.t.Skip(notTested + "a second test process could not read the source")
	}
	for name, it := range before {
		if after[name] != it.Key {
			c.t.Errorf("the key of %s changed from %q to %q in a new process", name, it.Key, after[name])
		}
	}
}

// reportKeys runs in the second process.
func (c *sourceCheck) reportKeys(path string) {
	o := readHandover(c.t, path)
	epochs.Store(o.Epoch)
	c.f.Properties = o.Properties
	c.put = o.Items
	o.Keys = map[string]string{}
	for name, it := range c.take(c.start(), len(c.put)) {
		o.Keys[name] = it.Key
	}
	o.write(c.t, path)
}

// awaitNextSecond gives the next process a different start time, even in whole seconds.
func (h *Handler) awaitNextSecond() {
	h.sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
}

// runAgain runs only the test t in a new process, and returns its output.
func runAgain(t testing.TB, env string, timeout time.Duration) ([]byte, error) {
	binary, err := os.Executable()
	if err != nil {
		return nil, err
	}
	args := []string{"-test.run=^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"}
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "test.short" || !strings.HasPrefix(f.Name, "test.") {
			args = append(args, "-"+f.Name+"="+f.Value.String())
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Env = append(os.Environ(), env)
	cmd.WaitDelay = exitTimeout // a server that the test has started may keep the output open
	return cmd.CombinedOutput()
}

func (o handover) write(t testing.TB, path string) {
	t.Helper()
	data, err := json.Marshal(o)
	if err == nil {
		err = os.WriteFile(path, data, 0o600)
	}
	if err != nil {
		t.Fatalf("write the handover: %v", err)
	}
}

func readHandover(t testing.TB, path string) (o handover) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &o)
	}
	if err != nil {
		t.Fatalf("read the handover: %v", err)
	}
	return o
}
