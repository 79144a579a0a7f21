package convert

import (
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
)

var errRecordTooLarge = fmt.Errorf("the record's values exceed the limit of %d MiB; check record or path", csvfile.MaxRecordBytes>>20)

// newTreeReader returns a reader for JSON or XML. Any record can introduce a field, and the header
// comes first, so keeping unlisted fields takes an extra pass over the content.
func (s settings) newTreeReader(content *io.SectionReader, open func(io.Reader, *row) (reader, error)) (reader, error) {
	row := &row{others: s.otherFields(), indexes: map[string]int{}, sourcePaths: s.sourcePaths(), items: map[string]int{}}
	if row.others != "keep" {
		for _, f := range s.Fields {
			if _, ok := row.indexes[f.source()]; !ok && f.Name != "" {
				row.addColumn(f.source())
			}
		}
		return open(content, row)
	}
	row.varying = s.newVaryingCheck()
	r, err := open(io.NewSectionReader(content, 0, content.Size()), row)
	for err == nil {
		_, err = r.next()
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	return open(content, row)
}

// row collects the values of one JSON or XML record. Nested values have names such as address.city.
type row struct {
	others  string // the setting other_fields
	names   []string
	indexes map[string]int
	values  []value
	size    int
	// path is the name of the value that is being read.
	path []byte

	varying *varyingCheck // may be nil

	sourcePaths
	items map[string]int // the number of XML elements so far, for each of lists
}

func (r *row) columns() []string { return r.names }

func (r *row) addColumn(name string) int {
	r.indexes[name] = len(r.names)
	r.names, r.values = append(r.names, name), append(r.values, value{})
	return len(r.names) - 1
}

func (r *row) reset() {
	clear(r.values)
	clear(r.items)
	r.size, r.path = 0, r.path[:0]
}

// enter replaces everything after the first parent bytes of the path with a name.
func (r *row) enter(parent int, name string) error {
	if r.path = r.path[:parent]; parent > 0 {
		r.path = append(r.path, '.')
	}
	if r.path = append(r.path, name...); len(r.path) > maxNameBytes {
		return errNameTooLong
	}
	return nil
}

// wants reports whether a field must be read rather than skipped.
func (r *row) wants(name []byte) bool {
	_, listed := r.indexes[string(r.name(name))]
	return listed || r.others != "drop"
}

// checkRoom returns an error if the record cannot hold n more bytes.
func (r *row) checkRoom(n int) error {
	if r.size+n > csvfile.MaxRecordBytes {
		return errRecordTooLarge
	}
	return nil
}

// set stores the current value.
func (r *row) set(v value) error {
	i, known := r.indexes[string(r.name(r.path))]
	switch {
	case known:
	case r.others == "drop":
		return nil
	case r.others == "fail":
		return unlistedError(string(r.path))
	case len(r.path) == 0:
		return errors.New("a field has an empty name; name it")
	case len(r.names) == maxColumns:
		return errTooManyColumns
	default:
		i = r.addColumn(string(r.name(r.path)))
	}
	if r.values[i].kind != kindAbsent {
		return r.repeatedError()
	}
	r.varying.noteValue(r.names[i], v)
	r.values[i], r.size = v, r.size+len(v.text)
	return r.checkRoom(0)
}

func (r *row) repeatedError() error {
	return fmt.Errorf("field %q has several values in one record or is a list, which a table cannot hold; check record or path, select an item as in lines[0].sku, or flatten the records with a transform step", r.path)
}
