package config

import (
	"fmt"
	"strings"
)

// Tables and batches generate values that the file has at other paths. Findings name those paths.

// relocate records that a generated value, which may be nil, is at another path in the file.
func (d *document) relocate(generated *tree, written keyPath) {
	if generated != nil {
		generated.movedFrom = d.render(written)
	}
}

// render formats a path for display, as it is in the file.
func (d *document) render(p keyPath) string {
	var written string
	var moved keyPath
	for i, t := range d.root.along(p) {
		if t.movedFrom != "" {
			written, moved = t.movedFrom, p[:i+1]
		}
	}
	return written + strings.TrimPrefix(d.format(p), d.format(moved))
}

// rowAt cites the table's row for which the value at a path was generated, or returns "".
func (d *document) rowAt(p keyPath) string {
	for _, t := range d.root.along(p) {
		if t.repetition != nil {
			return t.repetition.citation
		}
	}
	return ""
}

// formatPosition formats a path with its file position, for findings that refer to a second place.
func (d *document) formatPosition(p keyPath) string {
	at := d.clamp(d.place(p, true))
	text := fmt.Sprintf("%s (%s:%d:%d)", d.render(p), d.file, at.line, at.column)
	if row := d.rowAt(p); row != "" {
		return text + " for " + row
	}
	return text
}

// along returns the value of each segment of a path, as far as they exist. t may be nil.
func (t *tree) along(p keyPath) (values []*tree) {
	for _, segment := range p {
		if t == nil || t.child(segment) == nil {
			break
		}
		t = t.child(segment)
		values = append(values, t)
	}
	return values
}
