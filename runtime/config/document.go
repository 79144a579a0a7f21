package config

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// document holds a file during validation: its tree, its value and the findings.
type document struct {
	file string
	// minimal is an example of a minimal file, for the finding about an empty one.
	minimal string
	lines   [][]byte
	root    *tree
	// value is the checked value: the file's content, for node files with the other layers.
	value map[string]any
	// origins has the origin of values from outside of the file, by joined path.
	origins map[string]string
	// handled are the joined paths of values that need no further finding.
	handled map[string]bool
	// suspects are the joined paths of values that are invalid or misspelled.
	suspects map[string]bool
	findings Findings
	errors   int // among the findings
	// wide caches the character counts of long lines, by line number.
	wide       map[int]int
	tableNames []string
	// rowsMayBeRouted is true if a repeated location can have rows without to.
	rowsMayBeRouted bool
}

// keyPath is the path to a value, as map keys and list indexes.
type keyPath []string

func (p keyPath) with(segments ...string) keyPath {
	return append(p[:len(p):len(p)], segments...)
}

func joined(p []string) string { return strings.Join(p, "\x00") }

func index(segment string) (int, bool) {
	i, err := strconv.Atoi(segment)
	return i, err == nil && i >= 0
}

func (p position) compare(o position) int {
	return cmp.Or(cmp.Compare(p.line, o.line), cmp.Compare(p.column, o.column))
}

// syntax adds an error that has a position but no path.
func (d *document) syntax(at position, problem, remedy string) {
	at = d.clamp(at)
	d.found(Finding{
		Severity: Error, File: d.file, Line: at.line, Column: at.column, Problem: problem, Remedy: remedy,
	})
}

// errorf adds an error at a value.
func (d *document) errorf(p keyPath, remedy, problem string, args ...any) {
	d.add(Error, p, false, fmt.Sprintf(problem, args...), remedy)
}

// warnf adds a warning at a value.
func (d *document) warnf(p keyPath, remedy, problem string, args ...any) {
	d.add(Warning, p, false, fmt.Sprintf(problem, args...), remedy)
}

// keyErrorf adds an error that points to a key instead of its value.
func (d *document) keyErrorf(p keyPath, remedy, problem string, args ...any) {
	d.add(Error, p, true, fmt.Sprintf(problem, args...), remedy)
}

func (d *document) add(s Severity, p keyPath, atKey bool, problem, remedy string) {
	d.found(d.newFinding(s, p, atKey, problem, remedy))
}

func (d *document) newFinding(s Severity, p keyPath, atKey bool, problem, remedy string) Finding {
	f := Finding{Severity: s, File: d.file, Path: d.render(p), Problem: problem, Remedy: remedy, row: d.rowAt(p)}
	if origin, ok := d.origin(p); ok {
		f.File = origin
	} else if d.root != nil {
		at := d.clamp(d.place(p, atKey))
		f.Line, f.Column = at.line, at.column
	}
	return f
}

func (d *document) found(f Finding) {
	d.findings = append(d.findings, f)
	if f.Severity == Error {
		d.errors++
	}
}

// origin returns the origin of a value from outside of the file, else "".
func (d *document) origin(p keyPath) (string, bool) {
	if len(d.origins) == 0 || len(p) == 0 {
		return "", false
	}
	for n := len(p); n > 0; n-- {
		if o, ok := d.origins[joined(p[:n])]; ok {
			return o, true
		}
	}
	if d.root != nil && d.root.child(p[0]) != nil {
		return "", false
	}
	// The whole section comes from outside the file.
	for _, o := range sortedKeys(d.origins) {
		if strings.HasPrefix(o, joined(p)+"\x00") {
			return d.origins[o], true
		}
	}
	return "", false
}

// place returns the value's position in the file; for a missing value, the position of the
// nearest section around it.
func (d *document) place(p keyPath, atKey bool) position {
	at := d.root
	for i, segment := range p {
		next := at.child(segment)
		if next == nil {
			break
		}
		at = next
		if i == len(p)-1 && atKey && at.key != (position{}) {
			return at.key
		}
	}
	return at.where()
}

var plainKey = regexp.MustCompile(`^[A-Za-z0-9_-]+$`)

// format returns a path in the form a.b[1].c.
func (d *document) format(p keyPath) string {
	var b strings.Builder
	var at any = d.value
	for _, segment := range p {
		switch v := at.(type) {
		case []any:
			b.WriteString("[" + segment + "]")
			at = nil
			if i, ok := index(segment); ok && i < len(v) {
				at = v[i]
			}
			continue
		case map[string]any:
			at = v[segment]
		default:
			at = nil
		}
		if b.Len() > 0 {
			b.WriteByte('.')
		}
		if plainKey.MatchString(segment) {
			b.WriteString(segment)
		} else {
			b.WriteString(quoted(segment))
		}
	}
	return b.String()
}

// clamp limits a position to the file's extent. The YAML library counts line breaks that editors
// do not, and can point past the end.
func (d *document) clamp(at position) position {
	switch {
	case at.line < 1 || len(d.lines) == 0:
		return position{1, 1}
	case at.line > len(d.lines):
		at = position{len(d.lines), maxFileBytes}
	}
	at.column = max(1, min(at.column, d.width(at.line)+1))
	return at
}

// width is the number of characters in a line.
func (d *document) width(line int) int {
	text := d.lines[line-1]
	if len(text) < 1000 {
		return utf8.RuneCount(text)
	}
	n, ok := d.wide[line]
	if !ok {
		if d.wide == nil {
			d.wide = map[int]int{}
		}
		n = utf8.RuneCount(text)
		d.wide[line] = n
	}
	return n
}

// lookup returns the checked value at the path, nil if there is none.
func (d *document) lookup(p keyPath) any {
	var at any = d.value
	for _, segment := range p {
		switch v := at.(type) {
		case map[string]any:
			at = v[segment]
		case []any:
			i, ok := index(segment)
			if !ok || i >= len(v) {
				return nil
			}
			at = v[i]
		default:
			return nil
		}
	}
	return at
}

// written returns a checked value as the user typed it, for messages.
func (d *document) written(p keyPath) string {
	if _, elsewhere := d.origin(p); !elsewhere && d.root != nil {
		if t := d.root.descend(p); t != nil && t.written != "" {
			return t.written
		}
	}
	return fmt.Sprint(d.lookup(p))
}

// result returns the warnings, or all findings as an error if there is an error among them.
func (d *document) result() (Findings, error) {
	fs := d.findings.listed()
	if fs.Failed() {
		return nil, fs
	}
	return fs, nil
}

// failed reports whether an error was found so far.
func (d *document) failed() bool { return d.errors > 0 }

// quoted returns text for a message: in quotes, escaped, shortened, and without a URL's credentials.
func quoted(s string) string {
	return strconv.Quote(plaintext.Shorten(credential.HideURLs(s), 63))
}

// describe returns a value's type and text for a message, a number as the user typed it.
func describe(v any, written string) string {
	switch v := v.(type) {
	case nil:
		return "no value"
	case string:
		if v == "" {
			return "an empty string"
		}
		return "the string " + quoted(v)
	case bool:
		return "the boolean " + strconv.FormatBool(v)
	case map[string]any:
		return "a mapping"
	case []any:
		return "a list"
	default:
		return "the number " + written
	}
}
