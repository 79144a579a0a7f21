package compat

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var record = flag.String("record", "", "record the surface of this released `commit`")

func TestSurface(t *testing.T) {
	current := surfaceOf(t, checkout)
	for _, release := range releases(t) {
		for line := range strings.Lines(readFile(t, filepath.Join(surfaceDir, release+".txt"))) {
			if line = strings.TrimSpace(line); !strings.HasPrefix(line, "#") && !offers(current, line) {
				t.Errorf("release %s offers this, but the current tree does not: %s", release, line)
			}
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

func TestRecord(t *testing.T) {
	if *record == "" {
		t.Skip("runs only with -record COMMIT")
	}
	lines := surfaceOf(t, releasedSource(t, *record))
	text := "# Recorded from release " + *record + " by TestRecord. Do not edit.\n" + strings.Join(lines, "\n") + "\n"
	if err := os.WriteFile(filepath.Join(surfaceDir, *record+".txt"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}
