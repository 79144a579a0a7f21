// Command testrun chooses the tests for the Makefile's targets, and runs them with gotestsum.
//
//	testrun [flags] quick|short|gate|long|protocol1|affected ...
//
// The passes run in order and continue after a failure. The long pass leaves out the tests that an
// earlier pass completed, so that each test runs once. A failed test is never run again. Package
// solo describes how a test asks to run alone, or once more after a timeout.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"time"
)

const (
	resultsDir   = "bin/test"
	allowedSkips = ".ci/allowed-skips"
)

type options struct {
	race, resume, strict bool
	base                 string
	count                int
}

func main() {
	if len(os.Args) > 3 && os.Args[1] == execCommand {
		os.Exit(execTest(os.Args[2], os.Args[3:]))
	}
	var o options
	flag.BoolVar(&o.race, "race", false, "run the short pass under the race detector")
	flag.BoolVar(&o.resume, "resume", false, "add to the results of the previous run, and fail only on new failures")
	flag.BoolVar(&o.strict, "strict", false, "fail on skips that "+allowedSkips+" does not list")
	flag.StringVar(&o.base, "base", "HEAD", "the commit that the affected pass compares with")
	flag.IntVar(&o.count, "count", 3, "how often the affected pass runs each short test")
	flag.Parse()
	if err := run(o, flag.Args()); err != nil {
		if !errors.Is(err, errFailed) {
			fmt.Fprintln(os.Stderr, "testrun:", err)
		}
		os.Exit(1)
	}
}

func goTool() string { return cmp.Or(os.Getenv("GO"), "go") }

func run(o options, passes []string) error {
	start := time.Now()
	allowed, err := readSkipRules(allowedSkips)
	if err != nil {
		return err
	}
	all, err := listPackages()
	if err != nil {
		return err
	}
	r, err := newRunner(os.Stdout, all, allowed, o.resume)
	if err != nil {
		return err
	}
	for _, pass := range passes {
		switch pass {
		case "quick":
			err = quickPass(r, all)
		case "short":
			err = shortPass(r, all, o.race)
		case "gate":
			err = gatePass(r, all)
		case "long":
			err = longPass(r, all)
		case "protocol1":
			err = protocol1Pass(r)
		case "affected":
			err = affectedPass(r, all, o.base, o.count)
		default:
			err = fmt.Errorf("unknown pass %q; use quick, short, gate, long, protocol1 or affected", pass)
		}
		if err != nil {
			return err
		}
	}
	return summarize(os.Stdout, r.results, o.strict, time.Since(start))
}
