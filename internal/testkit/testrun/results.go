package main

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/testkit/solo"
	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
)

// outcome is how a test ended. Of several runs, the highest outcome counts.
type outcome int

const (
	skipped outcome = iota
	shortened
	passed
	failed
)

// test identifies a test or subtest, or a whole package if name is empty.
type test struct{ dir, name string }

func (t test) String() string { return strings.TrimSpace(t.dir + " " + t.name) }

type result struct {
	outcome outcome
	reason  string // the last line that the test logged
	seconds float64
	// tail has the last lines that come from test files, without the logs of nodes and servers.
	tail []string
	// solo is the reason for which the test asked for a later round, if it did.
	solo string
}

// results combines the outcomes of several jobs.
type results struct {
	module  string
	allowed skipRules
	tests   map[test]result
	// broken lists the jobs that failed although none of their packages did.
	broken []string
	// waiting has the tests that asked for a later round, with their reasons.
	waiting map[test]string
	// timeouts has the output of each test that timed out, even if it passed later.
	timeouts map[test][]string
}

func newResults(module string, allowed skipRules) *results {
	return &results{module: module, allowed: allowed, tests: map[test]result{}, waiting: map[test]string{}, timeouts: map[test][]string{}}
}

const tailLines = 4

var logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)

// read adds a file of `go test -json` events, and returns how many tests it started.
func (rs *results) read(file string) (started int, err error) {
	f, err := os.Open(file)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	running := map[test]*result{}
	for d := json.NewDecoder(f); d.More(); {
		var e struct {
			Action, Package, Test, Output, Key, Value string
			Elapsed                                   float64
		}
		if err := d.Decode(&e); err != nil {
			return 0, fmt.Errorf("read %s: %w", file, err)
		}
		t := test{strings.TrimPrefix(e.Package, rs.module+"/"), e.Test}
		switch r := running[t]; {
		case e.Action == "run":
			started++
			fallthrough
		case e.Action == "start":
			running[t] = &result{outcome: passed, reason: "no reason given"}
		case r == nil:
		case e.Action == "attr" && e.Key == testsize.Shortened:
			r.outcome = shortened
		case e.Action == "attr" && e.Key == solo.Attr:
			r.solo = e.Value
		case e.Action == "output":
			if m := logLine.FindStringSubmatch(e.Output); m != nil {
				r.reason = m[1]
			}
			if strings.Contains(e.Output, "_test.go:") {
				r.tail = append(r.tail[max(0, len(r.tail)+1-tailLines):], e.Output)
			}
		default:
			if o, ended := map[string]outcome{"pass": r.outcome, "skip": skipped, "fail": failed}[e.Action]; ended {
				r.outcome, r.seconds = o, e.Elapsed
				rs.end(t, *r)
				delete(running, t)
			}
		}
	}
	for t := range running {
		rs.end(t, result{outcome: failed})
	}
	return started, nil
}

// end records one run of a test. A failed test is never run again, even if it asked for that.
func (rs *results) end(t test, r result) {
	if r.solo == "" || r.outcome == failed {
		delete(rs.waiting, t)
		rs.add(t, r)
		return
	}
	rs.waiting[t] = r.solo
	if r.solo == solo.TimedOut {
		rs.timeouts[t] = r.tail
	}
}

// postponed returns the tests that wait for a later round for this reason.
func (rs *results) postponed(reason string) []test {
	var tests []test
	for t := range rs.waiting {
		if rs.waiting[t] == reason {
			tests = append(tests, t)
		}
	}
	return sorted(tests)
}

// failPostponed fails the tests that their round did not run.
func (rs *results) failPostponed() {
	for t := range rs.waiting {
		rs.end(t, result{outcome: failed, tail: []string{"was postponed and never ran; its name must be the same in every run"}})
	}
}

func (rs *results) add(t test, r result) {
	if r.outcome >= rs.tests[t].outcome {
		rs.tests[t] = r
	}
}

// with returns the tests, but not the packages, that have one of these outcomes.
func (rs *results) with(outcomes ...outcome) []test {
	var tests []test
	for t, r := range rs.tests {
		if t.name != "" && slices.Contains(outcomes, r.outcome) {
			tests = append(tests, t)
		}
	}
	return sorted(tests)
}

func sorted(tests []test) []test {
	slices.SortFunc(tests, func(a, b test) int { return strings.Compare(a.String(), b.String()) })
	return tests
}

// failures names the failed tests, and the packages and jobs that failed for another reason.
func (rs *results) failures() []string {
	names, explained := slices.Clone(rs.broken), map[string]bool{}
	for _, t := range rs.with(failed) {
		names, explained[t.dir] = append(names, t.String()), true
	}
	for t, r := range rs.tests {
		if r.outcome == failed && !explained[t.dir] {
			names = append(names, "package "+t.dir)
		}
	}
	return names
}

// outstanding reports whether a test has yet to run at its full size.
func (rs *results) outstanding(t test) bool {
	r, ok := rs.tests[t]
	return ok && (r.outcome == shortened || r.outcome == skipped && !rs.allowed.match(t, r.reason))
}

// completed returns the outermost tests of a package that need not run again, and whether that is
// all of them.
func (rs *results) completed(dir string) (done []test, all bool) {
	open := map[string]bool{} // outstanding tests and their parents
	for t := range rs.tests {
		if t.dir == dir && rs.outstanding(t) {
			for _, name := range append(parents(t.name), t.name) {
				open[name] = true
			}
		}
	}
	// A parent that is left out, or runs again as a whole, decides for its subtests.
	decides := func(parent string) bool {
		_, exists := rs.tests[test{dir, parent}] // a subtest's own name may contain slashes
		return exists && !open[parent] || rs.outstanding(test{dir, parent})
	}
	for t := range rs.tests {
		if t.dir == dir && t.name != "" && !open[t.name] && !slices.ContainsFunc(parents(t.name), decides) {
			done = append(done, t)
		}
	}
	return done, len(open) == 0 && rs.tests[test{dir: dir}].outcome >= passed
}

func parents(name string) []string {
	var names []string
	for i, c := range name {
		if c == '/' {
			names = append(names, name[:i])
		}
	}
	return names
}
