package flowtest

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/control/flowtest/internal/canonical"
)

// output is one file in the form in which it is compared.
type output struct {
	path string
	data []byte
	// cause is set for an actual reason.
	cause string
	// notCanonical says why content that should be canonical is compared as it is.
	notCanonical error
}

func (o output) isReason() bool {
	return strings.HasPrefix(o.path, "_") && !strings.HasPrefix(o.path, replyDir+"/")
}

func (o output) matches(want output) bool {
	if o.isReason() {
		text := strings.TrimSpace(string(want.data))
		return text == o.cause || strings.Contains(string(o.data), text)
	}
	return bytes.Equal(o.data, want.data) && (o.notCanonical == nil) == (want.notCanonical == nil)
}

// group returns the outputs by path, or by port if names do not count.
func (c testCase) group(all *outputs) map[string][]output {
	groups := map[string][]output{}
	for _, path := range slices.Sorted(maps.Keys(all.files)) {
		o := all.at(path)
		port, _, _ := strings.Cut(path, "/")
		switch {
		case o.isReason():
		case c.ignores(port):
			continue
		case c.Content == Any:
			o.data = nil
		case c.Content == Canonical:
			var form []byte
			if form, o.notCanonical = canonical.Form(o.data, c.ignored); o.notCanonical == nil {
				o.data = form
			}
		}
		if c.Names == Any {
			path = port
		}
		groups[path] = append(groups[path], o)
	}
	return groups
}

// compare returns the differences. One may have several lines.
func (c testCase) compare(expected, actual *outputs) (differences []string) {
	want, got := c.group(expected), c.group(actual)
	for _, key := range slices.Sorted(maps.Keys(want)) {
		unmatched := slices.DeleteFunc(want[key], func(w output) bool {
			i := slices.IndexFunc(got[key], func(g output) bool { return g.matches(w) })
			if i >= 0 {
				got[key] = slices.Delete(got[key], i, i+1)
			}
			return i >= 0
		})
		for _, w := range unmatched {
			if len(got[key]) == 0 {
				differences = append(differences, "missing: "+w.path)
				continue
			}
			differences, got[key] = append(differences, c.difference(w, got[key][0])), got[key][1:]
		}
	}
	for _, key := range slices.Sorted(maps.Keys(got)) {
		for _, g := range got[key] {
			text := "unexpected: " + g.path
			if g.isReason() {
				text += "\n  " + string(bytes.TrimSpace(g.data))
			}
			differences = append(differences, text)
		}
	}
	return differences
}

// difference shows the first place where two outputs differ.
func (c testCase) difference(want, got output) string {
	switch {
	case want.isReason():
		reason := strings.TrimSpace(got.cause + "\n        " + string(got.data))
		return fmt.Sprintf("different reason: %s\n  want: %s\n  got:  %s", want.path, bytes.TrimSpace(want.data), reason)
	case want.notCanonical == nil && got.notCanonical != nil:
		return fmt.Sprintf("different: %s\n  cannot parse the output: %v", want.path, got.notCanonical)
	case want.notCanonical != nil && got.notCanonical == nil:
		return fmt.Sprintf("different: %s\n  cannot parse the expected file: %v", want.path, want.notCanonical)
	}
	at := 0
	for at < min(len(want.data), len(got.data)) && want.data[at] == got.data[at] {
		at++
	}
	where, before := "", 200 // a canonical line starts with its path
	if c.Content != Canonical || want.notCanonical != nil {
		where, before = fmt.Sprint(", line ", 1+bytes.Count(want.data[:at], []byte("\n"))), 40
	}
	w, g := excerpt(want.data, at, before), excerpt(got.data, at, before)
	if strings.TrimSpace(w) == strings.TrimSpace(g) || !isPrintable(w) || !isPrintable(g) {
		w, g = strconv.Quote(w), strconv.Quote(g)
	}
	return fmt.Sprintf("different: %s%s\n  want: %s\n  got:  %s", want.path, where, strings.TrimSuffix(w, "\n"), strings.TrimSuffix(g, "\n"))
}

// excerpt returns the part of a line around an offset, with its line break.
func excerpt(data []byte, at, before int) string {
	const after = 40
	start, end := bytes.LastIndexByte(data[:at], '\n')+1, len(data)
	if start == end {
		return "(end of content)"
	}
	if i := bytes.IndexByte(data[at:], '\n'); i >= 0 {
		end = at + i + 1
	}
	prefix, suffix := "", ""
	if start < at-before {
		start, prefix = runeStart(data, at-before), "..."
	}
	if end > at+after {
		end, suffix = runeStart(data, at+after), "..."
	}
	return prefix + string(data[start:end]) + suffix
}

func runeStart(data []byte, at int) int {
	for least := max(0, at-utf8.UTFMax); at > least && !utf8.RuneStart(data[at]); {
		at--
	}
	return at
}

func isPrintable(line string) bool {
	return utf8.ValidString(line) && !strings.ContainsFunc(line, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) })
}
