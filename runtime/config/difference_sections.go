package config

import (
	"fmt"
	"strings"
)

// subjectMark stands for an entry's noun and name in its lines, until equal entries have been grouped.
const subjectMark = "\x00"

// entryChange is one change, and the entries that have it. Only the copies of one repeated entry share a change.
type entryChange struct {
	pattern string
	names   []string
	lines   []string
}

// section compares the entries of a section by name.
func (c *comparison) section(section string, was, is map[string]any) {
	var changes []*entryChange
	byText := map[[2]string]*entryChange{}
	copies := map[string]int{}
	for _, name := range unionKeys(was, is) {
		pattern := patternOf(object(is, name), object(was, name))
		copies[pattern]++
		lines := c.linesOf(section, object(was, name), object(is, name))
		if len(lines) == 0 {
			continue
		}
		key := [2]string{pattern, strings.Join(lines, "\n")}
		if byText[key] == nil || pattern == "" {
			byText[key] = &entryChange{pattern: pattern, lines: lines}
			changes = append(changes, byText[key])
		}
		byText[key].names = append(byText[key].names, brief(name))
	}
	for _, change := range changes {
		subject := change.subject(sectionNouns[section], copies[change.pattern])
		for _, line := range change.lines {
			if rest, ok := strings.CutPrefix(line, subjectMark); ok {
				line = subject + rest
			}
			c.lines = append(c.lines, line)
		}
	}
}

// linesOf returns the differences of one entry, which is nil where it does not exist.
func (c *comparison) linesOf(section string, was, is map[string]any) []string {
	switch {
	case was == nil:
		return []string{subjectMark + ": added"}
	case is == nil:
		return []string{subjectMark + ": removed"}
	}
	own := *c
	own.lines = nil
	own.entry(subjectMark, section, was, is)
	return own.lines
}

func patternOf(entries ...map[string]any) string {
	for _, entry := range entries {
		if pattern, ok := entry["name_pattern"].(string); ok {
			return pattern
		}
	}
	return ""
}

// subject names the entries. copies is the number of entries with their pattern.
func (e *entryChange) subject(noun string, copies int) string {
	switch len(e.names) {
	case 1:
		return noun + " " + e.names[0]
	case copies:
		return fmt.Sprintf("%ss %s (all %d)", noun, e.pattern, copies)
	}
	return noun + "s " + strings.Join(e.names, ", ")
}
