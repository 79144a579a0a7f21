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
	rowUse = regexp.MustCompile(`\$?\$\{row(?::[^${}]*)?\}`)
	// celText matches the comments and string literals of a CEL expression. Its group matches a raw string.
	celText = regexp.MustCompile(`(?s)//[^\n]*` +
		`|(\b[bB]?[rR](?:""".*?"""|'''.*?'''|"[^"\n]*"|'[^'\n]*'))` +
		`|"""(?:\\.|[^\\])*?"""|'''(?:\\.|[^\\])*?'''|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'`)
	leadingZero = regexp.MustCompile(`^0[0-9]+$`)
	celEscaper  = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `'`, `\'`, "\n", `\n`, "\r", `\r`)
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
		return cell.copyTo(written.key, written.at)
	}
	out.written = r.text(text, p, row)
	out.value = out.written
	return &out
}

// isExpression reports whether a path leads to one of the deployment's own CEL expressions.
func isExpression(p keyPath) bool {
	isPluginSetting := len(p) > 2 && (slices.Contains(p[2:], "endpoint") || slices.Contains(p[2:], "with"))
	return !isPluginSetting && (p[len(p)-1] == "when" || p[len(p)-1] == "order_by")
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
	format := formatterOf(text, p)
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
		value, ok := format(cell, at[0])
		switch {
		case isEmpty(cell):
			r.refuse(p, row, `give it a value, such as ""`, "%s is null and cannot be part of a string", use)
		case !ok && cell.kind != scalarKind:
			r.refuse(p, row, "use it as the whole value", "%s is %s and cannot be part of a string", use, describe(cell.plain(), ""))
		case !ok:
			r.refuse(p, row, "remove that character, or use the column only as a whole value", "%s contains a quote, backslash or line break, which could end a quoted part of this text", use)
		}
		out.WriteString(value)
	}
	return out.String() + text[end:]
}

// formatter returns the text for a value at an offset, and false if it would not stay one value there.
// Its calls must have increasing offsets.
type formatter func(cell *tree, offset int) (string, bool)

func formatterOf(text string, p keyPath) formatter {
	if isExpression(p) {
		return celFormatter(text)
	}
	// The text may be in any language, so a value cannot be escaped.
	var unsafe string
	for _, quote := range []string{`"`, "'", "`"} {
		if strings.Contains(text, quote) {
			unsafe += quote + "\\\r\n"
		}
	}
	return func(cell *tree, _ int) (string, bool) {
		return cell.text(), cell.kind == scalarKind && !strings.ContainsAny(cell.text(), unsafe)
	}
}

// celFormatter escapes a value within a string literal, and writes it as a literal elsewhere.
func celFormatter(expression string) formatter {
	literals := celText.FindAllStringSubmatchIndex(expression, -1)
	return func(cell *tree, offset int) (string, bool) {
		for len(literals) > 0 && literals[0][1] <= offset {
			literals = literals[1:]
		}
		if len(literals) == 0 || literals[0][0] > offset {
			return celLiteral(cell), true
		}
		escaped := celEscaper.Replace(cell.text())
		isRaw := literals[0][2] >= 0
		return escaped, cell.kind == scalarKind && (!isRaw || escaped == cell.text())
	}
}

func celLiteral(t *tree) string {
	if text, isText := t.value.(string); isText {
		return `"` + celEscaper.Replace(text) + `"`
	}
	switch t.kind {
	case listKind:
		var items []string
		for _, item := range t.items {
			items = append(items, celLiteral(item))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case mapKind:
		data, _ := json.Marshal(t.plain()) // it came from a file
		return string(data)
	}
	return t.text()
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
