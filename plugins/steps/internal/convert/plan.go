package convert

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Limits on the columns of a table.
const (
	maxColumns   = 16384 // as in Excel
	maxNameBytes = 1024
)

var (
	errTooManyColumns = fmt.Errorf("the input has more than %d different fields; split it into narrower files, or see the limits in the guide of convert", maxColumns)
	errNameTooLong    = fmt.Errorf("a field name is longer than the limit of %d bytes; check the format settings", maxNameBytes)
)

// column is a field of the output.
type column struct {
	field
	// index is the field's position in an input record, or -1.
	index int
}

// plan returns the output's columns. The listed fields take the places of the input's listed
// columns in turn, so that listing all of them sets the order, and listing one does not move it.
func (s settings) plan(names []string) ([]column, error) {
	indexes := make(map[string]int, len(names))
	for i, name := range names {
		indexes[name] = i
	}
	var listed, columns []column
	sources := map[string]bool{}
	for _, f := range s.Fields {
		f.times, _ = f.cell().TimeFormat(f.Format) // Validate has checked it
		index, ok := indexes[f.source()]
		if !ok || f.Name == "" {
			index = -1
		}
		if f.Name != "" || s.To == "fixed" {
			listed, sources[f.source()] = append(listed, column{f, index}), true
		}
	}
	for i, name := range names {
		switch {
		case name == "" || !sources[name] && s.otherFields() == "drop":
		case indexes[name] != i:
			return nil, fmt.Errorf("the header has two columns named %q; rename one, or name all columns in fields and set header: false and skip_lines: %d", name, s.SkipLines+1)
		case sources[name]:
			columns, listed = append(columns, listed[0]), listed[1:]
		case s.otherFields() == "fail":
			return nil, unlistedError(name)
		case slices.ContainsFunc(s.Fields, func(f field) bool { return f.Name == name }):
			return nil, fmt.Errorf("the input already has a field %q, and fields gives that name to another; choose a different name", name)
		default:
			columns = append(columns, column{field{Name: name, Optional: true}, i})
		}
	}
	return append(columns, listed...), nil
}

func unlistedError(name string) error {
	return fmt.Errorf("field %q is not listed in fields; add it there", name)
}

// project sets values to the columns' values in an input record.
func (s settings) project(values []value, columns []column, record []value) error {
	for i := range columns {
		c := &columns[i]
		var v value
		if c.index >= 0 {
			v = record[c.index]
		}
		if v.kind == kindAbsent && !c.Optional && c.Name != "" {
			return fmt.Errorf("the record has no field %q; check the spelling in fields, and mark the field as optional only if some records lack it", c.source())
		}
		if c.Type != "" && v.kind > kindNull {
			var err error
			if v, err = s.typed(v, c.field); err != nil {
				return fmt.Errorf("field %q %w", c.Name, err)
			}
		}
		if v.isBlank() {
			if err := s.checkBlank(c.field, v); err != nil {
				return err
			}
		}
		values[i] = v
	}
	if s.OtherFields == "drop" && !slices.ContainsFunc(values, func(v value) bool { return v.kind != kindAbsent }) {
		return errors.New("the record has none of the listed fields; check the spelling in fields")
	}
	return nil
}

func (v value) isBlank() bool {
	return v.kind == kindNull || v.kind == kindString && strings.TrimSpace(v.text) == ""
}

// checkBlank keeps a number or a not_blank field from becoming spaces in a fixed-width file. A
// number may stay blank if it is optional, or was blank in the file that was read.
func (s settings) checkBlank(f field, v value) error {
	isNumber := f.cell().Numeric() || f.Pad == "0"
	if s.From == "fixed" && (v.kind == kindNull || isNumber) {
		s.blanks.Add(f.Name)
	}
	if s.To != "fixed" || f.Name == "" {
		return nil
	}
	if f.NotBlank {
		return fmt.Errorf("field %q is null or empty, but has not_blank; add its value to the record", f.Name)
	}
	if !isNumber || f.Optional {
		return nil
	}
	if s.blanks.Take(f.Name) || s.blanks.Take(f.source()) {
		return nil
	}
	return fmt.Errorf("field %q is null or empty; add its value to the record, or mark the field as optional to write spaces", f.Name)
}
