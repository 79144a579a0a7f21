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

// errFailed means that the summary has reported failures.
var errFailed = errors.New("tests failed")

// maxListed keeps the summary within ten lines.
const maxListed = 5

// summarize writes the reasons for failures and skips, and the slowest tests to files, and prints a summary.
func summarize(out io.Writer, dir string, rs *results, strict bool, took time.Duration) error {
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
	err := errors.Join(
		os.WriteFile(dir+"/skipped.txt", []byte(skips.String()), 0o644),
		os.WriteFile(dir+"/slowest.txt", slowestTests(rs), 0o644),
		os.WriteFile(dir+"/failed.txt", failedTests(rs), 0o644),
		os.WriteFile(dir+"/timeouts.txt", timedOutTests(rs), 0o644),
	)
	if err != nil {
		return err
	}
	if len(rs.timeouts) > 0 {
		fmt.Fprintf(out, "\nThese tests timed out, and ran once more:\n%s", timedOutTests(rs))
	}
	fmt.Fprintf(out, "\nFinished in %v. Details are in %s: failed.txt, timeouts.txt, skipped.txt, slowest.txt and times.txt.\n", took.Round(time.Second), dir)
	for i, name := range failures {
		if i == maxListed {
			fmt.Fprintf(out, "  and %d more\n", len(failures)-i)
			break
		}
		fmt.Fprintln(out, "  FAIL", name)
	}
	verdict := "PASS"
	if len(failures) > 0 {
		verdict, err = "FAIL", errFailed
	}
	fmt.Fprintf(out, "%s: %d passed, %d failed, %d skipped\n", verdict, len(rs.with(passed, shortened)), len(failures), len(rs.with(skipped)))
	return err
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
