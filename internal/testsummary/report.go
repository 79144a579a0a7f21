package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	maxOutput    = 64 << 20 // bytes kept per test; the end is kept, because the failure is there
	slowestShown = 5
)

// logEntry matches the first line of a message from t.Log or t.Skip.
var logEntry = regexp.MustCompile(`(?m)^ +\S+\.go:\d+: (.+)$`)

// event is one line of go test -json; see "go doc test2json" and "go help buildjson".
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// output is the text of one test or package, held back until its result is known.
type output struct {
	text   []byte
	paused bool // a parallel test that is waiting for its turn
}

func (o *output) add(text string) {
	o.text = append(o.text, text...)
	if len(o.text) > maxOutput {
		o.text = append([]byte("[earlier output dropped]\n"), o.text[len(o.text)-maxOutput/2:]...)
	}
}

// runningPackage is a package that has no result yet.
type runningPackage struct {
	output
	tests map[string]*output // tests that have no result yet
}

// report prints results as they arrive and collects the totals.
type report struct {
	out     io.Writer
	running map[string]*runningPackage

	packages, passed, failed, skipped int

	failures []string
	skips    map[string][]string // test names by reason
	seconds  map[string]float64  // by top-level test
}

func newReport(out io.Writer) *report {
	return &report{out: out, running: map[string]*runningPackage{}, skips: map[string][]string{}, seconds: map[string]float64{}}
}

func (r *report) printf(format string, args ...any) { _, _ = fmt.Fprintf(r.out, format, args...) }

// add handles one line from go test.
func (r *report) add(line []byte) {
	var e event
	if json.Unmarshal(line, &e) != nil {
		r.printf("%s\n", line)
		return
	}
	if e.Package == "" { // compiler output
		r.printf("%s", e.Output)
		return
	}
	p := r.running[e.Package]
	if p == nil {
		p = &runningPackage{tests: map[string]*output{}}
		r.running[e.Package] = p
	}
	test := p.tests[e.Test]
	switch e.Action {
	case "run":
		p.tests[e.Test] = &output{}
	case "pause", "cont":
		if test != nil {
			test.paused = e.Action == "pause"
		}
	case "output":
		if !strings.HasPrefix(e.Output, "=== ") { // RUN, PAUSE, CONT and NAME markers
			cmp.Or(test, &p.output).add(e.Output)
		}
	case "pass", "fail", "skip":
		if e.Test == "" {
			r.endPackage(e.Package, e.Action)
		} else if test != nil {
			delete(p.tests, e.Test)
			r.endTest(e, test.text)
		}
	}
}

func (r *report) endTest(e event, text []byte) {
	name := shortName(e.Package, e.Test)
	switch e.Action {
	case "skip":
		r.skipped++
		reason := "no reason given"
		if entries := logEntry.FindAllSubmatch(text, -1); entries != nil {
			reason = string(entries[len(entries)-1][1])
		}
		r.skips[reason] = append(r.skips[reason], name)
		return
	case "pass":
		r.passed++
	case "fail":
		r.failed++
		r.failures = append(r.failures, name)
		r.printf("%s", text)
	}
	// A test's own time excludes its parallel subtests, so the longest of them can exceed it.
	top, _, _ := strings.Cut(e.Test, "/")
	top = shortName(e.Package, top)
	r.seconds[top] = max(r.seconds[top], e.Elapsed)
}

func (r *report) endPackage(pkg, action string) {
	p := r.running[pkg]
	delete(r.running, pkg)
	switch action {
	case "pass":
		r.packages++
		for line := range strings.Lines(string(p.text)) {
			if strings.HasPrefix(line, "ok  \t") {
				r.printf("%s", line)
			}
		}
	case "fail":
		r.packages++
		// After a timeout or a crash, the stack trace belongs to a test that has no result.
		for _, name := range slices.Sorted(maps.Keys(p.tests)) {
			test := p.tests[name]
			if !test.paused {
				r.failed++
				r.failures = append(r.failures, shortName(pkg, name)+" (did not finish)")
				r.printf("--- FAIL: %s (did not finish)\n", name)
			}
			r.printf("%s", test.text)
		}
		r.failures = append(r.failures, "package "+shortName(pkg, ""))
		r.printf("%s", p.text)
	}
}

// failUnfinished fails the packages that have no result after go test has exited.
func (r *report) failUnfinished() {
	for _, pkg := range slices.Sorted(maps.Keys(r.running)) {
		r.endPackage(pkg, "fail")
		r.printf("FAIL\t%s [did not finish]\n", pkg)
	}
}

func (r *report) summarize(elapsed time.Duration) {
	if len(r.skips) > 0 {
		r.printf("\nSkipped, by reason:\n")
	}
	for _, reason := range descending(r.skips, func(tests []string) float64 { return float64(len(tests)) }) {
		tests := r.skips[reason]
		example := slices.Min(tests)
		if len(tests) > 1 {
			example += fmt.Sprintf(" and %d more", len(tests)-1)
		}
		r.printf("%7d  %s (%s)\n", len(tests), reason, example)
	}
	if len(r.seconds) > 0 {
		r.printf("\nSlowest tests:\n")
	}
	slowest := descending(r.seconds, func(seconds float64) float64 { return seconds })
	for _, name := range slowest[:min(len(slowest), slowestShown)] {
		r.printf("%6.1fs  %s\n", r.seconds[name], name)
	}
	verdict := "PASS"
	if len(r.failures) > 0 {
		verdict = "FAIL"
		r.printf("\nFailed:\n  %s\n", strings.Join(r.failures, "\n  "))
	}
	r.printf("\n%s: %d passed, %d failed, %d skipped (tests and subtests) in %d packages, %s\n",
		verdict, r.passed, r.failed, r.skipped, r.packages, elapsed.Round(time.Second))
}

// descending returns the keys by descending weight, and by name for equal weights.
func descending[V any](m map[string]V, weight func(V) float64) []string {
	return slices.SortedFunc(maps.Keys(m), func(a, b string) int {
		return cmp.Or(cmp.Compare(weight(m[b]), weight(m[a])), cmp.Compare(a, b))
	})
}

// shortName names a test, or a package if test is empty, without the module path.
func shortName(pkg, test string) string {
	return strings.TrimSpace(strings.TrimPrefix(pkg, "github.com/fairlead-io/fairlead/") + " " + test)
}
