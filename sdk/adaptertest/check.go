package adaptertest

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
)

// Check is a single conformance check.
type Check struct {
	Name string
	// Duty explains what the adapter must do to pass, and why. It is shown when the check fails.
	Duty string

	run func(t testing.TB)
}

// NewCheck returns a check that calls run. Package steptest builds its checks with it.
func NewCheck(name, duty string, run func(t testing.TB)) Check {
	return Check{Name: name, Duty: duty, run: run}
}

// Run runs the check as a subtest of t.
func (c Check) Run(t *testing.T) {
	t.Helper()
	t.Run(c.Name, c.subtest)
}

// leakCheck names the check that inspects all goroutines of the process, and so has to run alone.
const leakCheck = "leaves no goroutines"

// maxConcurrent limits how many checks of a concurrent case run at a time.
const maxConcurrent = 5

// runAll runs the checks as subtests. It does not use t.Parallel: the checks mostly wait, so the
// number of cores is the wrong limit, and they have to finish before runAll returns.
func runAll(t *testing.T, checks []Check, concurrent bool) {
	t.Helper()
	var running sync.WaitGroup
	defer running.Wait()
	slots := make(chan struct{}, maxConcurrent)
	for _, check := range checks {
		if !concurrent || check.Name == leakCheck {
			running.Wait()
			check.Run(t)
			continue
		}
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			check.Run(t)
		})
	}
}

func (c Check) subtest(t *testing.T) {
	defer func() {
		if t.Failed() {
			t.Log(c.Duty)
		}
	}()
	c.run(gapReporter{t})
}

// gapReporter prints what a check has not tested, which go test shows only with -v.
type gapReporter struct{ *testing.T }

func (t gapReporter) Log(args ...any) {
	t.Helper()
	t.printGap(fmt.Sprint(args...))
	t.T.Log(args...)
}

func (t gapReporter) Skip(args ...any) {
	t.Helper()
	t.printGap(fmt.Sprint(args...))
	t.T.Skip(args...)
}

func (t gapReporter) printGap(text string) {
	if strings.HasPrefix(text, notTested) && !testing.Verbose() {
		fmt.Fprintf(os.Stderr, "%s: %s\n", t.Name(), text)
	}
}
