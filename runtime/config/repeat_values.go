package config

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	// rowUse matches ${row} and ${row:COLUMN}, and their escaped forms with a second dollar sign.
	rowUse       = regexp.MustCompile(`\$?\$\{row(?::[^${}]*)?\}`)
	leadingZero  = regexp.MustCompile(`^0[0-9]+$`)
	plainDecimal = regexp.MustCompile(`^-?(0|[1-9][0-9]*)\.[0-9]+$`)
)

// scalar returns a copy of a scalar with a row's values. It is nil if the row lacks an optional column.
func (r *repeater) scalar(written *tree, p keyPath, row *tableRow) *tree {
	out := *written
	text, _ := written.value.(string)
	if !strings.Contains(text, "${row") || !mentions(written, rowUse) {
		return &out
	}
	if row == nil {
		if len(r.declared.keys) > 0 { // otherwise it is an unknown kind of reference
			r.refuse(p, nil, "add for_each: TABLE to the entry that contains it", "refers to a row, but is not repeated")
		}
		return &out
	}
	if rowUse.FindString(text) == text && !isExpression(p) { // the value keeps its type
		cell := r.cell(text, p, row)
		if cell == nil || isEmpty(cell) {
			return nil
		}
		value := cell.copyTo(written.key, written.at)
		value.keepSpelling(p)
		return value
	}
	out.written = r.text(text, p, row)
	out.value = out.written
	return &out
}

// keepSpelling changes the numbers that an adapter or step would not get as they were typed. A decimal
// such as 1.10 keeps its digits. Any other, such as +4930123456 or 12E3, becomes text.
func (t *tree) keepSpelling(p keyPath) {
	for key, field := range t.fields {
		field.keepSpelling(p.with(key))
	}
	for _, item := range t.items {
		item.keepSpelling(p)
	}
	switch t.value.(type) {
	case int64, uint64, float64:
		encoded, _ := json.Marshal(t.value) // it is finite
		switch {
		case !isPluginSetting(p), t.text() == string(encoded):
		case plainDecimal.MatchString(t.written):
			t.value = json.Number(t.written)
		default:
			t.value = t.text()
		}
	}
}

func isPluginSetting(p keyPath) bool {
	return len(p) > 2 && (slices.Contains(p[2:], "endpoint") || slices.Contains(p[2:], "with"))
}

// isExpression reports whether a path leads to one of the deployment's own CEL expressions.
func isExpression(p keyPath) bool {
	return !isPluginSetting(p) && (p[len(p)-1] == "when" || p[len(p)-1] == "order_by")
}

// cell returns the value that a use stands for, or nil after an error.
func (r *repeater) cell(use string, p keyPath, row *tableRow) *tree {
	column, hasColumn := strings.CutPrefix(strings.TrimSuffix(use, "}"), "${row:")
	if !hasColumn {
		return &tree{value: row.key}
	}
	t := row.table
	t.used[column] = true
	cell := cmp.Or(row.cells.child(column), t.defaults.child(column))
	switch {
	case !t.columns[column]:
		r.refuse(p, nil, r.suggestion(column, sortedKeys(t.columns), "columns", "add it to the rows"), "table %s has no column %s", t.name, quoted(column))
	case cell == nil, isEmpty(cell) && t.defaults.child(column) == nil:
		r.refuse(p, row, "add it to the row, or to the table's defaults", "column %s has no value", column)
	case !r.grow(cell.size(), p):
	case leadingZero.MatchString(cell.written): // an identifier such as 01, which YAML reads as a number
		return &tree{value: cell.written}
	default:
		return cell
	}
	return nil
}

// text replaces the uses within a longer text.
func (r *repeater) text(text string, p keyPath, row *tableRow) string {
	var out strings.Builder
	format := r.formatterOf(text, p)
	end := 0
	for _, at := range rowUse.FindAllStringIndex(text, -1) {
		use := text[at[0]:at[1]]
		if isEscaped(use) {
			continue
		}
		out.WriteString(text[end:at[0]])
		end = at[1]
		cell := r.cell(use, p, row)
		if cell == nil {
			continue
		}
		value, refusal := format(cell, at[0])
		switch {
		case isEmpty(cell):
			r.refuse(p, row, `give it a value, such as ""`, "%s is null and cannot be part of a string", use)
		case cell.kind != scalarKind && (refusal != nil || !isExpression(p)):
			r.refuse(p, row, "use it as the whole value", "%s is %s and cannot be part of a string", use, describe(cell.plain(), ""))
		case refusal != nil:
			r.refuse(p, row, refusal.remedy, "%s %s", use, refusal.problem)
		}
		out.WriteString(value)
	}
	return out.String() + text[end:]
}

// text returns a scalar as the user typed it.
func (t *tree) text() string {
	if text, ok := t.value.(string); ok {
		return text
	}
	return cmp.Or(t.written, fmt.Sprint(t.value))
}

// mentions reports whether a value contains a match of use that is not escaped.
func mentions(t *tree, use *regexp.Regexp) bool {
	return slices.ContainsFunc(use.FindAllString(fmt.Sprint(t.plain()), -1), func(found string) bool { return !isEscaped(found) })
}
