package compat

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

var record = flag.String("record", "", "record the surface of this released `version` instead of checking the current one")

func TestSurface(t *testing.T) {
	t.Parallel()
	if *record != "" {
		recordSurface(t, *record)
		return
	}
	current := surfaceOf(t, checkout)
	for _, release := range released.All {
		t.Run(release.Version, func(t *testing.T) {
			for line := range strings.Lines(readFile(t, surfaceFile(release))) {
				if line = strings.TrimSpace(line); !strings.HasPrefix(line, "#") && !offers(current, line) {
					t.Errorf("the release offers this, but the current tree does not: %s", line)
				}
			}
		})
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

func surfaceFile(r released.Release) string {
	return filepath.Join("testdata/surface", r.Version+".txt")
}

func recordSurface(t *testing.T, version string) {
	t.Helper()
	i := slices.IndexFunc(released.All, func(r released.Release) bool { return r.Version == version })
	if i < 0 {
		t.Fatalf("%s is not a release; add it to internal/testkit/released first", version)
	}
	lines := surfaceOf(t, released.All[i].Source(t))
	text := "# Recorded from release " + version + " with -record. Do not edit.\n" + strings.Join(lines, "\n") + "\n"
	if err := os.WriteFile(surfaceFile(released.All[i]), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}
