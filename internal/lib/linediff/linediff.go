// Package linediff compares two texts line by line, for display below a heading.
package linediff

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff"
)

// Every line of a diff starts with one of these prefixes.
const (
	Removed   = "  - "
	Added     = "  + "
	Unchanged = "    "
	// Note precedes a line number, or the reason why lines are missing.
	Note = "  @ "
)

const (
	contextLines = 2
	maxBytes     = 1 << 20
	maxLines     = 200
	// maxWidth is where a line continues on the next one. Truncating it could hide the change.
	maxWidth = 400
)

var prefixes = map[udiff.OpKind]string{udiff.Delete: Removed, udiff.Insert: Added, udiff.Equal: Unchanged}

// Of returns the changed lines with their neighbors. It ignores line endings.
func Of(before, after string) (lines []string) {
	if max(len(before), len(after)) > maxBytes {
		return []string{Note + "not compared: larger than 1 MiB"}
	}
	before = normalize(before)
	diff, err := udiff.ToUnifiedDiff("", "", before, udiff.Lines(before, normalize(after)), contextLines)
	if err != nil {
		return []string{Note + "not compared: " + err.Error()}
	}
	for _, hunk := range diff.Hunks {
		if hunk.FromLine > 1 {
			lines = append(lines, fmt.Sprintf("%sline %d", Note, hunk.FromLine))
		}
		for _, line := range hunk.Lines {
			for piece := range slices.Chunk([]rune(line.Content), maxWidth) {
				lines = append(lines, prefixes[line.Kind]+strings.TrimSuffix(string(piece), "\n"))
			}
		}
	}
	if more := len(lines) - maxLines; more > 1 {
		lines = append(lines[:maxLines], fmt.Sprintf("%s%d more lines", Note, more))
	}
	return lines
}

func normalize(text string) string {
	if text == "" {
		return ""
	}
	return strings.TrimSuffix(strings.ReplaceAll(text, "\r\n", "\n"), "\n") + "\n"
}

// Kind returns "removed", "added", "unchanged" or "note" for a line of a diff, and "" for other text.
func Kind(line string) string { return kinds[line[:min(len(line), len(Added))]] }

var kinds = map[string]string{Removed: "removed", Added: "added", Unchanged: "unchanged", Note: "note"}
