package main

import (
	_ "embed" // for slow.txt
	"fmt"
	"slices"
	"strings"
)

// The quick pass skips slow tests, and small packages, which cost more to compile and link than to run.
// The gate runs both.

// minQuickTests is the number of tests that a package needs to be part of the quick pass.
const minQuickTests = 25

//go:embed slow.txt
var slowList string

// slowTests returns the tests in slow.txt.
func slowTests() []test {
	var tests []test
	for line := range strings.Lines(slowList) {
		dir, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		if dir != "" && dir != "#" {
			tests = append(tests, test{dir, name})
		}
	}
	return tests
}

// quickPass is the short pass without its expensive tests.
func quickPass(r *runner, all packages) error {
	quick, _ := splitShort(all, slowTests())
	err := runWithFailover(r, quick)
	fmt.Fprintln(r.out, "\nTo include slow tests and small packages, run make test-short.")
	return err
}

// splitShort divides the short tests into two jobs. Each test is in exactly one of them.
func splitShort(all packages, slow []test) (quick, rest job) {
	short := shortJob(all)
	quick = job{name: "quick", flags: short.flags, filters: map[string]string{}}
	rest = job{name: "remaining-short", flags: short.flags, filters: map[string]string{}}
	large := all.filter(func(p pkg) bool { return p.tests >= minQuickTests }).dirs()
	slowNames := namesByDir(slow)
	for _, dir := range short.dirs {
		if !slices.Contains(large, dir) {
			rest.dirs = append(rest.dirs, dir)
			continue
		}
		quick.dirs = append(quick.dirs, dir)
		if names := slowNames[dir]; len(names) > 0 {
			quick.filters[dir] = "-test.skip=" + pattern(names)
			rest.filters[dir] = "-test.run=" + pattern(names)
			rest.dirs = append(rest.dirs, dir)
		}
	}
	return quick, rest
}
