//go:build linux

package week

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const knownFailuresFile = "testdata/known-failures.yaml"

// A failure is a check that a flow has failed during a mishap.
type failure struct{ flow, mishap, check string }

func (f failure) String() string { return f.flow + "/" + f.mishap + "/" + f.check }

// A knownFailure is an entry of knownFailuresFile, which explains the fields.
type knownFailure struct {
	Issue                   int
	Behavior, Mishap        string
	Checks                  []string
	Always, Some, Sometimes []string
}

func (k knownFailure) flows() []string { return slices.Concat(k.Always, k.Some, k.Sometimes) }

func readKnownFailures(t *testing.T) (known []knownFailure) {
	decoder := yaml.NewDecoder(strings.NewReader(readFile(t, knownFailuresFile)))
	decoder.KnownFields(true)
	if err := decoder.Decode(&known); !errors.Is(err, io.EOF) { // the list may be empty
		must(t, err)
	}
	return known
}

// results holds the outcome of a run.
type results struct {
	// failures has the details of each failed check.
	failures map[failure][]string
	// finished lists the mishaps that each flow has been through.
	finished map[string][]string
}

// surprises lists the failures that are not known, and the known ones that did not occur.
func (r results) surprises(known []knownFailure) (list []string) {
	unlisted := maps.Clone(r.failures)
	for _, k := range known {
		groups := append(slices.Collect(slices.Chunk(k.Always, 1)), k.Some)
		for _, check := range k.Checks {
			for _, flow := range k.flows() {
				delete(unlisted, failure{flow, k.Mishap, check})
			}
			for _, group := range groups {
				if r.allPassed(group, k.Mishap, check) {
					list = append(list, fmt.Sprintf("%s/%s/%s no longer fails; remove it from %s", group, k.Mishap, check, knownFailuresFile))
				}
			}
		}
	}
	for f, details := range unlisted {
		list = append(list, fmt.Sprintf("%s: %s (1 of %d)", f, details[0], len(details)))
	}
	slices.Sort(list)
	return list
}

func (r results) allPassed(flows []string, mishap, check string) bool {
	for _, flow := range flows {
		if !slices.Contains(r.finished[flow], mishap) || r.failures[failure{flow, mishap, check}] != nil {
			return false
		}
	}
	return len(flows) > 0
}

func TestKnownFailuresAreWellFormed(t *testing.T) {
	for _, k := range readKnownFailures(t) {
		names := k.flows()
		if k.Issue == 0 || k.Behavior == "" || len(k.Checks) == 0 || len(names) == 0 {
			t.Errorf("%+v needs an issue, a behavior, a check and a flow", k)
		}
		if !slices.ContainsFunc(mishaps, func(m mishap) bool { return m.name == k.Mishap }) {
			t.Errorf("there is no mishap %q", k.Mishap)
		}
		for _, name := range slices.DeleteFunc(names, isFlow) {
			t.Errorf("there is no flow %q", name)
		}
	}
}
