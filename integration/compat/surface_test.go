package compat

import (
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const allowedSurfaceFile = "testdata/surface-allowed.txt"

// surfaceOf builds a release, and returns the content of its surface file.
func surfaceOf(t *testing.T, r released.Release) string {
	t.Helper()
	source := r.Source(t)
	fairlead := buildProbe(t, source)
	lines := append(programSurface(t, source, fairlead), adapterKeys(t, fairlead, buildAdapters(t, source))...)
	slices.Sort(lines)
	return "# Recorded from release " + r.Version + " with -record. Do not edit.\n" + strings.Join(slices.Compact(lines), "\n") + "\n"
}

func TestSurface(t *testing.T) {
	t.Parallel()
	current := programSurface(t, checkout, buildProbe(t, checkout))
	wantReleasedLines(t, current, func(line string) bool { return !isAdapterKey(line) })
}

func TestAdapterKeys(t *testing.T) {
	if testing.Short() {
		t.Skip("needs every adapter in bin/")
	}
	t.Parallel()
	build := testcluster.Current(t)
	wantReleasedLines(t, adapterKeys(t, build.Binary, build.Adapters), isAdapterKey)
}

func isAdapterKey(line string) bool { return strings.HasPrefix(line, adapterKeyPrefix) }

// wantReleasedLines checks that the current surface offers the selected lines of the latest release.
func wantReleasedLines(t *testing.T, current []string, selected func(line string) bool) {
	t.Helper()
	allowed := listedFindings(t, allowedSurfaceFile)
	for line := range strings.Lines(readFile(t, surfaceFile(released.Latest()))) {
		line = strings.TrimSpace(line)
		isAllowed := slices.ContainsFunc(allowed, func(words string) bool { return strings.HasPrefix(line+" ", words+" ") })
		if !strings.HasPrefix(line, "#") && selected(line) && !offers(current, line) && !isAllowed {
			t.Errorf("the release offers this; restore it, or add it with a reason to %s: %s", allowedSurfaceFile, line)
		}
	}
}

// offers reports whether a surface contains the line. JSON objects may gain fields.
func offers(surface []string, line string) bool {
	if slices.Contains(surface, line) {
		return true
	}
	if !strings.HasPrefix(line, "json ") {
		return false
	}
	return slices.ContainsFunc(surface, func(candidate string) bool {
		have := strings.Fields(candidate)
		return have[0] == "json" && !slices.ContainsFunc(strings.Fields(line), func(field string) bool { return !slices.Contains(have, field) })
	})
}
