// Command testrun runs the groups of tests in .ci/groups.yaml with gotestsum, for the Makefile's targets.
//
//	testrun [flags] quick|short|gate|long|affected
//	testrun [flags] part NAME    run one part of the full suite
//	testrun parts                list the parts
//	testrun edited-parts         list the parts whose packages differ from -base
//
// A pass continues after a failure. A failed test is never run again. Package solo describes how a
// test asks to run alone, or once more after a timeout.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"path"
	"slices"
	"time"
)

const (
	resultsDir   = "bin/test"
	groupsFile   = ".ci/groups.yaml"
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
	flag.BoolVar(&o.resume, "resume", false, "add to the results of the previous run")
	flag.BoolVar(&o.strict, "strict", false, "fail on skips that "+allowedSkips+" does not list")
	flag.StringVar(&o.base, "base", "HEAD", "the commit that affected and edited-parts compare with")
	flag.IntVar(&o.count, "count", 3, "how often the affected pass runs each short test")
	flag.Parse()
	if err := run(o, flag.Arg(0), flag.Arg(1)); err != nil {
		if !errors.Is(err, errFailed) {
			fmt.Fprintln(os.Stderr, "testrun:", err)
		}
		os.Exit(1)
	}
}

func goTool() string { return cmp.Or(os.Getenv("GO"), "go") }

func list(parts groups) {
	for _, part := range parts {
		fmt.Println(part.Name, part.About)
	}
}

func run(o options, pass, part string) error {
	start := time.Now()
	s, err := readSuite(groupsFile)
	if err != nil {
		return err
	}
	if pass == "parts" {
		list(s.Parts)
		return nil
	}
	if (pass == "part" || part != "") && !slices.ContainsFunc(s.Parts, named(part)) {
		return fmt.Errorf("%s has no part named %q", groupsFile, part)
	}
	allowed, err := readSkipRules(allowedSkips)
	if err != nil {
		return err
	}
	all, err := listPackages()
	if err != nil {
		return err
	}
	if pass == "edited-parts" {
		files, err := changedFiles(o.base)
		edited, _ := all.affectedBy(files)
		list(s.Parts.holding(edited))
		return err
	}
	// Each part has its own results, so that parts can run in any order or side by side.
	r, err := newRunner(os.Stdout, path.Join(resultsDir, part), all, allowed, o.resume)
	if err != nil {
		return err
	}
	r.startFirst = s.StartFirst
	switch pass {
	case "quick":
		err = s.shortPass(r, all, inPass("quick"), o.race)
	case "short":
		err = s.shortPass(r, all, everyGroup, o.race)
	case "gate":
		err = s.gatePass(r, all)
	case "long":
		err = longPass(r, job{dirs: all.dirs()})
	case "part":
		err = s.partPass(r, all, part)
	case "affected":
		err = affectedPass(r, all, o.base, o.count)
	default:
		err = fmt.Errorf("unknown pass %q; use quick, short, gate, long, part or affected", pass)
	}
	if err != nil {
		return err
	}
	return summarize(os.Stdout, r.dir, r.results, o.strict, time.Since(start))
}
