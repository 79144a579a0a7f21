package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var testFunc = regexp.MustCompile(`\nfunc ((?:Test|Fuzz|Example)\w*)\((?:\w+ \*testing\.[TF])?\)`)

// project changes to this module's root, and returns its groups, packages and top-level tests.
// It reads the source, because go test -list would compile and link every package.
func project(t *testing.T) (s suite, all packages, tests []test) {
	t.Helper()
	t.Chdir("../../..")
	s, err := readSuite(groupsFile)
	must(t, err)
	all, err = listPackages()
	must(t, err)
	for _, p := range all {
		files, err := filepath.Glob(p.dir() + "/*_test.go") // for all platforms
		must(t, err)
		for _, file := range files {
			for _, m := range testFunc.FindAllStringSubmatch(read(t, file), -1) {
				tests = append(tests, test{p.dir(), m[1]})
			}
		}
	}
	return s, all, tests
}

// runs reports whether a job runs a test, except perhaps some of its subtests.
func (j job) runs(t test) bool {
	if !slices.Contains(j.dirs, t.dir) {
		return false
	}
	includesTest := func(listed test) bool { return listed.includes(t) }
	selected := len(namesIn(t.dir, j.run)) == 0 || slices.ContainsFunc(j.run, includesTest)
	return selected && !slices.ContainsFunc(j.skip, includesTest)
}

func TestEveryTestIsInTheGateAndTheFullSuite(t *testing.T) {
	s, all, tests := project(t)
	if len(tests) < 1000 {
		t.Fatalf("found only %d tests", len(tests))
	}
	var gate, parts, raceParts []job
	for _, pass := range []string{"quick", "gate", "race"} {
		gate = append(gate, s.Short.choose(pass, all, inPass(pass)))
	}
	for _, part := range s.Parts {
		j := s.Parts.choose(part.Name, all, named(part.Name))
		if len(part.Env) == 0 { // otherwise, it repeats tests under other conditions
			parts = append(parts, j)
		}
		if part.Race {
			raceParts = append(raceParts, j)
		}
	}
	dirs := all.dirs()
	subtests := slices.DeleteFunc(slices.Concat(s.Short, s.Parts).tests(everyGroup), func(entry test) bool { return entry.name == "" })
	for _, c := range slices.Concat(tests, subtests) {
		if !slices.Contains(dirs, c.dir) {
			continue // its tests are for another platform
		}
		count := func(jobs []job) int {
			return len(slices.DeleteFunc(slices.Clone(jobs), func(j job) bool { return !j.runs(c) }))
		}
		if n := count(parts); n != 1 {
			t.Errorf("%s is in %d parts, want 1; edit parts in %s", c, n, groupsFile)
		}
		if within(c.dir, "integration") {
			continue
		}
		if count(gate) == 0 {
			t.Errorf("no pass of the gate runs %s; edit short in %s", c, groupsFile)
		}
		if count(raceParts) == 0 {
			t.Errorf("no part runs %s under the race detector; edit parts in %s", c, groupsFile)
		}
	}
}

// The gate would report a moved or renamed long test too, but only at its end.
func TestEveryEntryExists(t *testing.T) {
	s, all, tests := project(t)
	entries := slices.Concat(s.Short, s.Long, s.Parts).tests(everyGroup)
	for _, dir := range s.StartFirst {
		entries = append(entries, test{dir: dir})
	}
	for _, p := range all {
		tests = append(tests, test{dir: p.dir()})
	}
	for _, entry := range entries {
		entry.name, _, _ = strings.Cut(entry.name, "/")
		if !slices.ContainsFunc(tests, func(c test) bool { return specificity(entry, c) > 0 }) {
			t.Errorf("%s does not exist; update %s", entry, groupsFile)
		}
	}
}

func TestGroupsAreWellFormed(t *testing.T) {
	s, err := readSuite("../../../" + groupsFile)
	must(t, err)
	checkPasses := func(gs groups, known ...string) {
		for _, g := range gs {
			if len(g.In) == 0 || slices.ContainsFunc(g.In, func(pass string) bool { return !slices.Contains(known, pass) }) {
				t.Errorf("group %s is in %s, want some of %s", g.Name, g.In, known)
			}
		}
	}
	checkPasses(s.Short, "quick", "gate", "race")
	checkPasses(s.Long, "quick", "gate")
	taken := []string{"lint", "package"} // by .ci/run
	for _, part := range s.Parts {
		if slices.Contains(taken, part.Name) || !regexp.MustCompile(`^[a-z0-9-]+$`).MatchString(part.Name) {
			t.Errorf("part %q needs a unique name of lowercase letters, digits and hyphens", part.Name)
		}
		taken = append(taken, part.Name)
	}
}

const sampleGroups = `
short:
  - {in: [quick], tests: [a/...]}
  - {in: [gate], tests: [a TestTwo, a/b, a/b/c TestOne/x]}
parts:
  - {name: tree, tests: [a/...]}
  - {name: test, tests: [a TestOne, a/b TestTwo/y]}
  - {name: subtest, race: true, tests: [a TestOne/x]}
`

func TestEditedPackagesLeadToTheirParts(t *testing.T) {
	all := module(t, map[string]string{"a/p_test.go": "package p", "a/b/p_test.go": "package p", "a/d/p.go": "package p", groupsFile: sampleGroups})
	s, err := readSuite(groupsFile)
	must(t, err)
	for file, want := range map[string]string{"a/p.go": "tree test subtest", "a/b/p.go": "tree test", "a/d/p.go": "tree", "LICENSE": ""} {
		edited, _ := all.affectedBy([]string{file})
		var names []string
		for _, part := range s.Parts.holding(edited) {
			names = append(names, part.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
	}
}

func TestGroupsRunEachTestOnce(t *testing.T) {
	needGotestsum(t)
	// The tests run in the second round, which must keep the limits of the first.
	const source = recording + `
func both(t *testing.T) {
	if os.Getenv("FAIRLEAD_TEST_ROUND") == "shared" { t.Attr("solo", "required"); t.SkipNow() }
	t.Run("x", record)
	t.Run("y", record)
}
func TestOne(t *testing.T) { both(t) }
func TestTwo(t *testing.T) { both(t) }`
	all := module(t, map[string]string{"a/p_test.go": source, "a/b/p_test.go": source, "a/b/c/p_test.go": source, groupsFile: sampleGroups})
	s, err := readSuite(groupsFile)
	must(t, err)
	shorten := strings.NewReplacer("Test", "", ":false", "")
	for _, c := range []struct{ name, want string }{
		{"quick", "a[One/x One/y] a/b[] a/b/c[One/y Two/x Two/y]"},
		{"gate", "a[Two/x Two/y] a/b[One/x One/y Two/x Two/y] a/b/c[One/x]"},
		{"tree", "a[Two/x Two/y] a/b[One/x One/y Two/x] a/b/c[One/x One/y Two/x Two/y]"},
		{"test", "a[One/y] a/b[Two/y] a/b/c[]"},
		{"subtest", "a[One/x:true] a/b[] a/b/c[]"}, // with -short, and not again
	} {
		r, err := newRunner(t.Output(), resultsDir, all, nil, false)
		must(t, err)
		if slices.ContainsFunc(s.Parts, named(c.name)) {
			must(t, s.partPass(r, all, c.name))
		} else {
			must(t, r.run(s.Short.choose(c.name, all, inPass(c.name))))
		}
		var ran []string
		for _, dir := range all.dirs() {
			text, _ := os.ReadFile(dir + "/ran") // missing if no test ran
			must(t, os.RemoveAll(dir+"/ran"))
			ran = append(ran, dir+fmt.Sprint(strings.Fields(shorten.Replace(string(text)))))
		}
		if got := strings.Join(ran, " "); got != c.want || len(r.results.failures()) > 0 {
			t.Errorf("%s ran %s with failures %q, want %s", c.name, got, r.results.failures(), c.want)
		}
	}
}
