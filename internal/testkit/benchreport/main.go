// Command benchreport runs the main benchmarks, one at a time, and prints their results as Markdown
// tables. Run it with `make bench-report`.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// outputDir holds the test programs and their raw output.
const outputDir = "bin/bench"

func main() {
	only := flag.String("rows", "", "run only the benchmarks whose names match this regular expression")
	flag.Parse()
	if err := report(*only); err != nil {
		fmt.Fprintln(os.Stderr, "benchreport:", err)
		os.Exit(1)
	}
}

func report(only string) error {
	selected, err := regexp.Compile(only)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(outputDir, 0o755); err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(outputDir, "output.txt"))
	if err != nil {
		return err
	}
	defer log.Close()
	start, runner := time.Now(), runner{log: log, programs: map[string]string{}}
	var failures []error
	for _, s := range sections(os.Getenv("FAIRLEAD_BENCH_BENTO") != "") {
		rows := slices.DeleteFunc(slices.Clone(s.rows), func(r row) bool {
			return !selected.MatchString(r.benchmark) || only == "" && r.isOnRequest()
		})
		if len(rows) > 0 {
			fmt.Printf("\n%s\n|%s\n", formatRow(s.header[0], s.header[1:]...), strings.Repeat("---|", len(s.header)))
		}
		for _, r := range rows {
			m, err := runner.run(r)
			cells := s.cells(r, m)
			if err != nil {
				cells[0], failures = "FAILED", append(failures, fmt.Errorf("%s: %w", r.benchmark, err))
			}
			fmt.Println(formatRow(r.title, cells...))
		}
	}
	fmt.Printf("\n%s\n\nFinished in %v at scale %s. The raw output is in %s.\n",
		legend, time.Since(start).Round(time.Second), cmp.Or(os.Getenv("FAIRLEAD_BENCH_SCALE"), "1"), log.Name())
	return errors.Join(failures...)
}

type runner struct {
	log      io.Writer
	programs map[string]string // by package directory
}

// run runs a benchmark in its own process, so that a failure affects only its row.
func (r runner) run(row row) (metrics, error) {
	dir := cmp.Or(row.pkg, "integration/bench")
	program, err := r.build(dir)
	if err != nil {
		return nil, err
	}
	pattern := "^Benchmark" + strings.ReplaceAll(row.benchmark, "/", "$/^") + "$"
	cmd, start := exec.Command(program, "-test.v", "-test.run=^$", "-test.benchtime=1x", "-test.bench="+pattern), time.Now()
	cmd.Dir, cmd.Env = dir, append([]string{"TAKEOVER_TRIALS=5"}, os.Environ()...) // the last value wins
	out, err := cmd.CombinedOutput()
	fmt.Fprintf(r.log, "%s%s took %v\n\n", out, row.benchmark, time.Since(start).Round(time.Second))
	if err != nil {
		return nil, err
	}
	m := parse(string(out))
	if len(m) == 0 {
		return nil, errors.New("the benchmark was skipped or does not exist; see the raw output")
	}
	return m, nil
}

func (r runner) build(dir string) (string, error) {
	if program, ok := r.programs[dir]; ok {
		return program, nil
	}
	program, err := filepath.Abs(filepath.Join(outputDir, filepath.Base(dir)+".test"))
	if err != nil {
		return "", err
	}
	if out, err := exec.Command(cmp.Or(os.Getenv("GO"), "go"), "test", "-vet=off", "-c", "-o", program, "./"+dir).CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", dir, err, out)
	}
	r.programs[dir] = program
	return program, nil
}
