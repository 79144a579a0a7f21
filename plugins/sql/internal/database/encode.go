package database

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/formula"
)

// Format is an encoding of rows: json, xml, csv or sets.
type Format string

// Values of the format property.
const (
	FormatJSON Format = "json"
	FormatXML  Format = "xml"
	FormatCSV  Format = "csv"
	// FormatSets is JSON that keeps the result sets apart, including empty ones.
	FormatSets Format = "sets"
)

// ContentType returns the format's media type.
func (f Format) ContentType() string {
	switch f {
	case FormatCSV:
		return "text/csv"
	case FormatSets:
		return "application/json"
	}
	return "application/" + string(f)
}

const xsiNamespace = ` xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"`

// EncodeRow encodes one row as a JSON object, a <row> element, or a CSV header and record.
func (f Format) EncodeRow(columns []string, row []Value) ([]byte, error) {
	if err := f.check(columns, row); err != nil {
		return nil, err
	}
	var b bytes.Buffer
	switch f {
	case FormatXML:
		writeXML(&b, columns, row, xsiNamespace)
	case FormatSets:
		return encodeSets(Set{columns, [][]Value{row}})
	case FormatCSV:
		writeCSV(&b, Set{columns, [][]Value{row}})
	default:
		writeJSON(&b, columns, row)
	}
	return b.Bytes(), nil
}

// Encode encodes the rows of all sets as a JSON array, a <rows> element, or CSV with a header for
// each set.
func (f Format) Encode(sets ...Set) ([]byte, error) {
	if f == FormatSets {
		return encodeSets(sets...)
	}
	var b bytes.Buffer
	count := 0
	for _, set := range sets {
		if err := f.CheckColumns(set); err != nil && len(set.Rows) > 0 {
			return nil, err
		}
		for _, row := range set.Rows {
			if err := f.check(set.Columns, row); err != nil {
				return nil, fmt.Errorf("row %d: %w", count+1, err)
			}
			switch f {
			case FormatXML:
				writeXML(&b, set.Columns, row, "")
			case FormatJSON:
				if count > 0 {
					b.WriteByte(',')
				}
				writeJSON(&b, set.Columns, row)
			}
			count++
		}
		if f == FormatCSV {
			writeCSV(&b, set)
		}
	}
	switch f {
	case FormatXML:
		return fmt.Appendf(nil, "<rows%s>%s</rows>", xsiNamespace, b.Bytes()), nil
	case FormatJSON:
		return fmt.Appendf(nil, "[%s]", b.Bytes()), nil
	}
	return b.Bytes(), nil
}

// CheckColumns rejects a set whose JSON objects would repeat a key, of which parsers keep only one.
func (f Format) CheckColumns(set Set) error {
	if f != FormatJSON {
		return nil
	}
	return set.CheckUnique(set.Columns...)
}

// check rejects text that the encoders would silently replace, and formulas in CSV.
func (f Format) check(columns []string, row []Value) error {
	notXML := func(r rune) bool {
		return r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == 0xFFFE || r == 0xFFFF
	}
	for i, v := range row {
		switch {
		case v.Kind == Binary:
		case !utf8.ValidString(v.Text):
			return fmt.Errorf("column %s is not valid UTF-8; correct the value, or select it as binary", columns[i])
		case f == FormatCSV && formula.IsActive(v.Text):
			return fmt.Errorf("column %s would run as a formula in a spreadsheet; correct the value, or use format: json and a convert step to CSV with spreadsheet_safe", columns[i])
		case f == FormatXML && strings.ContainsFunc(v.Text, notXML):
			return fmt.Errorf("column %s contains a control character that XML cannot represent; correct the value, or use format: json", columns[i])
		}
	}
	return nil
}

func writeJSON(b *bytes.Buffer, columns []string, row []Value) {
	encoder := json.NewEncoder(b)
	encoder.SetEscapeHTML(false)
	quote := func(text string) {
		_ = encoder.Encode(text) // encoding a string into a buffer cannot fail
		b.Truncate(b.Len() - 1)
	}
	b.WriteByte('{')
	for i, v := range row {
		if i > 0 {
			b.WriteByte(',')
		}
		quote(columns[i])
		b.WriteByte(':')
		literal := v.Kind == Bool || v.Kind == Integer || v.Kind == Decimal || v.Kind == Float || v.Kind == JSON
		switch {
		case v.Kind == Null:
			b.WriteString("null")
		case literal && json.Valid([]byte(v.Text)): // NaN and infinities become strings
			b.WriteString(v.Text)
		default:
			quote(v.String())
		}
	}
	b.WriteByte('}')
}

func writeXML(b *bytes.Buffer, columns []string, row []Value, attributes string) {
	b.WriteString("<row" + attributes + ">")
	for i, v := range row {
		name := xmlName(columns[i])
		if v.Kind == Null {
			b.WriteString("<" + name + ` xsi:nil="true"/>`)
			continue
		}
		b.WriteString("<" + name + ">")
		_ = xml.EscapeText(b, []byte(v.String())) // writing to a buffer cannot fail
		b.WriteString("</" + name + ">")
	}
	b.WriteString("</row>")
}

// xmlName escapes a column name as SQL/XML does: "unit price" becomes unit_x0020_price.
func xmlName(column string) string {
	var name strings.Builder
	for i, r := range column {
		letter := r == '_' || unicode.IsLetter(r) && (r < 0x80 || r >= 0xC0)
		if letter || i > 0 && (r >= '0' && r <= '9' || r == '-' || r == '.') {
			name.WriteRune(r)
		} else {
			fmt.Fprintf(&name, "_x%04X_", r)
		}
	}
	if column == "" {
		return "_"
	}
	return name.String()
}

// writeCSV writes NULL as an empty field and the empty string as "", which encoding/csv cannot.
func writeCSV(b *bytes.Buffer, set Set) {
	header := make([]Value, len(set.Columns))
	for i, column := range set.Columns {
		header[i] = Value{Text, column}
	}
	for _, row := range append([][]Value{header}, set.Rows...) {
		for i, v := range row {
			if i > 0 {
				b.WriteByte(',')
			}
			text := v.String()
			if v.Kind != Null && (text == "" || strings.ContainsAny(text, "\",\r\n")) {
				text = `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
			}
			b.WriteString(text)
		}
		b.WriteString("\r\n")
	}
}
