package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// suite is the content of groupsFile, which explains the fields.
type suite struct {
	Short, Long, Parts groups
	StartFirst         []string `yaml:"start_first"`
}

type group struct {
	Name, About string
	In, Env     []string
	Race        bool
	Tests       []test
}

type groups []group

func readSuite(file string) (suite, error) {
	f, err := os.Open(file)
	if err != nil {
		return suite{}, err
	}
	defer f.Close()
	var s suite
	decoder := yaml.NewDecoder(f)
	decoder.KnownFields(true)
	if err := decoder.Decode(&s); err != nil {
		return suite{}, fmt.Errorf("read %s: %w", file, err)
	}
	return s, nil
}

// UnmarshalText parses an entry of a group.
func (t *test) UnmarshalText(text []byte) error {
	t.dir, t.name, _ = strings.Cut(string(text), " ")
	return nil
}

// specificity is zero if an entry does not cover the test, and otherwise higher the narrower the entry is.
func specificity(entry, t test) int {
	if tree, ok := strings.CutSuffix(entry.dir, "/..."); ok && within(t.dir, tree) {
		return len(tree)
	}
	if entry == (test{dir: t.dir}) || entry.includes(t) {
		return len(entry.dir) + 1 + len(entry.name)
	}
	return 0
}

// owners returns the groups that have the most specific entry for a test or a package.
func (gs groups) owners(t test) groups {
	var owners groups
	highest := 1
	for _, g := range gs {
		for _, entry := range g.Tests {
			switch s := specificity(entry, t); {
			case s > highest:
				highest, owners = s, groups{g}
			case s == highest:
				owners = append(owners, g)
			}
		}
	}
	return owners
}

// tests returns the entries of the wanted groups.
func (gs groups) tests(wanted func(group) bool) (tests []test) {
	for _, g := range gs {
		if wanted(g) {
			tests = append(tests, g.Tests...)
		}
	}
	return tests
}

// choose returns the job with the tests that belong to the wanted groups.
func (gs groups) choose(name string, all packages, wanted func(group) bool) job {
	chosen := func(t test) bool { return slices.ContainsFunc(gs.owners(t), wanted) }
	j := job{name: name}
	for _, t := range gs.tests(everyGroup) {
		switch {
		case chosen(t) && !chosen(t.parent()):
			j.run = append(j.run, t)
		case !chosen(t) && chosen(t.parent()):
			j.skip = append(j.skip, t)
		}
	}
	for _, dir := range all.dirs() {
		if chosen(test{dir: dir}) || len(namesIn(dir, j.run)) > 0 {
			j.dirs = append(j.dirs, dir)
		}
	}
	return j
}

// holding returns the groups that have these packages, or some of their tests.
func (gs groups) holding(ps packages) groups {
	return slices.DeleteFunc(slices.Clone(gs), func(g group) bool {
		return !slices.ContainsFunc(ps, func(p pkg) bool {
			return len(namesIn(p.dir(), g.Tests)) > 0 || slices.ContainsFunc(gs.owners(test{dir: p.dir()}), named(g.Name))
		})
	})
}

func everyGroup(group) bool { return true }

func inPass(pass string) func(group) bool {
	return func(g group) bool { return slices.Contains(g.In, pass) }
}

func named(name string) func(group) bool {
	return func(g group) bool { return g.Name == name }
}

// parent returns the test above a subtest, and otherwise the package.
func (t test) parent() test { return test{t.dir, t.name[:max(0, strings.LastIndex(t.name, "/"))]} }

// includes reports whether other is the test or one of its subtests.
func (t test) includes(other test) bool { return t.dir == other.dir && within(other.name, t.name) }

// within reports whether a directory or a test is the given parent, or lies below it.
func within(name, parent string) bool { return strings.HasPrefix(name+"/", parent+"/") }
