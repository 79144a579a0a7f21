package convert

import "fmt"

// varyingCheck finds a column that would be empty in some records, because they have nested fields in
// its place. The input is read twice, so the order of the records does not matter.
type varyingCheck struct {
	// plain has the columns that are listed in fields, or that have had a value.
	plain map[string]bool
}

func (s settings) newVaryingCheck() *varyingCheck {
	if s.VaryingShapes == "keep" {
		return nil
	}
	c := &varyingCheck{plain: map[string]bool{}}
	for _, f := range s.Fields {
		c.plain[f.source()] = f.Name != ""
	}
	return c
}

func (c *varyingCheck) noteValue(column string, v value) {
	if c != nil && !v.isBlank() {
		c.plain[column] = true
	}
}

// checkVarying is called for a path that has nested fields. They are expected if a source selects one.
func (r *row) checkVarying(path []byte) error {
	if r.varying == nil || !r.varying.plain[string(r.name(path))] || r.unindexed[string(path)] {
		return nil
	}
	return fmt.Errorf("field %q is a column, but a record has nested fields in its place, so that cell is empty; "+
		"select one value with a transform step, or set varying_shapes: keep", path)
}
