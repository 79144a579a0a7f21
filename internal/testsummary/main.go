// Command testsummary runs go test and ends with a summary of what ran, what failed, and what was
// skipped and why.
//
//	testsummary [-go PROGRAM] -- ARGS... [-- ARGS...]...
//
// Each group of arguments is one run of "go test -json". The runs are sequential, continue after a
// failure, and share one summary. The exit status is 1 if any of them fails or runs no test.
package main

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"time"
)

func main() {
	goTool := flag.String("go", "go", "the go command")
	flag.Parse()
	if !run(os.Stdout, *goTool, flag.Args()) {
		os.Exit(1)
	}
}

// run reports whether every group of arguments passed.
func run(out io.Writer, goTool string, args []string) bool {
	start := time.Now()
	r := newReport(out)
	for {
		end := slices.Index(args, "--")
		if end < 0 {
			end = len(args)
		}
		if err := goTest(r, goTool, args[:end]); err != nil {
			r.failures = append(r.failures, err.Error())
		}
		if end == len(args) {
			break
		}
		args = args[end+1:]
	}
	r.summarize(time.Since(start))
	return len(r.failures) == 0
}

// goTest feeds one run into the report. The -timeout flag of go test limits how long it takes.
func goTest(r *report, goTool string, args []string) error {
	cmd := exec.Command(goTool, append([]string{"test", "-json"}, args...)...)
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start go test: %w", err)
	}
	passed, failures := r.passed, len(r.failures)
	lines := bufio.NewScanner(stdout)
	lines.Buffer(nil, maxOutput)
	for lines.Scan() {
		r.add(lines.Bytes())
	}
	if err := lines.Err(); err != nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		return fmt.Errorf("read the output of go test: %w", err)
	}
	err = cmd.Wait()
	r.failUnfinished()
	switch {
	case len(r.failures) > failures:
		return nil // the report already has the cause
	case err != nil:
		return fmt.Errorf("go test: %w", err)
	case r.passed == passed:
		return errors.New("go test ran no tests")
	}
	return nil
}
