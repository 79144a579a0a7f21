package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

// errFailed means that the summary has reported new failures.
var errFailed = errors.New("tests failed")

// reportedFile lists the failures of the last summary, so that a resumed run is not blamed for them.
const reportedFile = resultsDir + "/reported"

// maxListed keeps the summary within ten lines.
const maxListed = 5

// summarize writes the reasons for failures and skips, and the slowest tests to files, and prints a summary.
// Its totals include the failures of earlier runs, but only a new failure is an error.
func summarize(out io.Writer, rs *results, strict bool, took time.Duration) error {
	failures := rs.failures()
	var skips strings.Builder
	for _, t := range rs.with(skipped, shortened) {
		line := skipLine(t, rs.tests[t].reason)
		if rs.tests[t].outcome == shortened {
			line = skipLine(t, "ran only at a reduced size")
		}
		fmt.Fprintln(&skips, line)
		if strict && rs.outstanding(t) {
			fmt.Fprintln(out, "Skipped:", line)
			failures = append(failures, fmt.Sprintf("%s was skipped; make it run, or give a reason in %s", t, allowedSkips))
		}
	}
	// A test that fails a second time is not new, but its job then counts as broken.
	runFailed := len(rs.broken) > 0 || !allReported(failures)
	err := errors.Join(
		os.WriteFile(reportedFile, []byte(strings.Join(failures, "\n")), 0o644),
		os.WriteFile(resultsDir+"/skipped.txt", []byte(skips.String()), 0o644),
		os.WriteFile(resultsDir+"/slowest.txt", slowestTests(rs), 0o644),
		os.WriteFile(resultsDir+"/failed.txt", failedTests(rs), 0o644),
		os.WriteFile(resultsDir+"/timeouts.txt", timedOutTests(rs), 0o644),
	)
	if err != nil {
		return err
	}
	if len(rs.timeouts) > 0 {
		fmt.Fprintf(out, "\nThese tests timed out, and ran once more:\n%s", timedOutTests(rs))
	}
	fmt.Fprintf(out, "\nFinished in %v. Details are in %s: failed.txt, timeouts.txt, skipped.txt, slowest.txt and times.txt.\n", took.Round(time.Second), resultsDir)
	for i, name := range failures {
		if i == maxListed {
			fmt.Fprintf(out, "  and %d more\n", len(failures)-i)
			break
		}
		fmt.Fprintln(out, "  FAIL", name)
	}
	verdict := "PASS"
	switch {
	case runFailed:
		verdict, err = "FAIL", errFailed
	case len(failures) > 0:
		verdict = "No new failures"
	}
	fmt.Fprintf(out, "%s: %d passed, %d failed, %d skipped\n", verdict, len(rs.with(passed, shortened)), len(failures), len(rs.with(skipped)))
	return err
}

func allReported(failures []string) bool {
	text, _ := os.ReadFile(reportedFile) // without the file, every failure is new
	reported := strings.Split(string(text), "\n")
	return !slices.ContainsFunc(failures, func(name string) bool { return !slices.Contains(reported, name) })
}

func slowestTests(rs *results) []byte {
	tests := rs.with(shortened, passed, failed)
	slices.SortStableFunc(tests, func(a, b test) int { return cmp.Compare(rs.tests[b].seconds, rs.tests[a].seconds) })
	var text []byte
	for _, t := range tests[:min(len(tests), 200)] {
		text = fmt.Appendf(text, "%6.1fs  %s\n", rs.tests[t].seconds, t)
	}
	return text
}

func failedTests(rs *results) (text []byte) {
	for _, t := range rs.with(failed) {
		text = appendTest(text, t, rs.tests[t].tail)
	}
	return text
}

func timedOutTests(rs *results) (text []byte) {
	for _, t := range sorted(slices.Collect(maps.Keys(rs.timeouts))) {
		text = appendTest(text, t, rs.timeouts[t])
	}
	return text
}

func appendTest(text []byte, t test, output []string) []byte {
	text = fmt.Appendln(text, t)
	for _, line := range output {
		text = fmt.Appendf(text, "    %.300s\n", strings.TrimSpace(line))
	}
	return text
}
