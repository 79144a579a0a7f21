package receive

import (
	"bytes"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxProperty is the size limit of a column that becomes a property, in bytes.
const maxProperty = 4 << 10

// key holds the values of a row's key columns.
type key []database.Value

func (k key) hasNull() bool {
	return slices.ContainsFunc(k, func(v database.Value) bool { return v.Kind == database.Null })
}

// listedColumns returns the key columns, followed by the other columns that become properties.
func (p Properties) listedColumns() []string {
	columns := slices.Clone(p.Key)
	for _, column := range p.Properties {
		if !slices.Contains(columns, column) {
			columns = append(columns, column)
		}
	}
	return columns
}

// itemKey returns a key such as orders:id=42,version=3. The table's name keeps the delivery state
// of one table from applying to another after the query changes.
func (p Properties) itemKey(table string, k key) string {
	var b strings.Builder
	b.WriteString(url.PathEscape(table))
	for i, v := range k {
		separator := ","
		if i == 0 {
			separator = ":"
		}
		b.WriteString(separator + url.PathEscape(p.Key[i]))
		if v.Kind != database.Null {
			b.WriteString("=" + url.PathEscape(v.String()))
		}
	}
	return strings.TrimPrefix(b.String(), ":")
}

// item describes a row, given the values of listedColumns. NULL sets no property.
func (p Properties) item(table string, columns []string, row []database.Value) sdk.Item {
	k := key(row[:len(p.Key)])
	it := sdk.Item{Key: p.itemKey(table, k), Size: -1, Mutable: true, Handle: k}
	if len(p.Cursor) > 1 { // without a cursor, all versions of a row have the same key
		it.Record = identity(k)
	}
	it.Context = map[string]string{nameProperty: strings.ReplaceAll(it.Key, ":", "-")} // valid as a Windows file name
	if it.Record != "" {
		it.Context[recordProperty] = table + it.Record
	} else if len(p.Cursor) == 0 && len(k) > 0 {
		it.Context[recordProperty] = it.Key
	}
	for i, v := range row {
		if text := v.String(); v.Kind != database.Null && propertyFits(text) {
			it.Context[columnProperty+columns[i]] = text
		}
	}
	return it
}

func propertyFits(text string) bool { return len(text) <= maxProperty && utf8.ValidString(text) }

// pick returns the values of the named columns of a row.
func pick(set database.Set, row []database.Value, columns ...string) ([]database.Value, error) {
	values := make([]database.Value, len(columns))
	for i, column := range columns {
		at := set.Index(column)
		if at < 0 {
			return nil, fmt.Errorf("the result has no column %s; its columns are %s", column, strings.Join(set.Columns, ", "))
		}
		values[i] = row[at]
	}
	return values, set.CheckUnique(columns...)
}

// body is the content of a message.
type body struct {
	contentType string
	data        []byte
}

func (b body) content() *sdk.Content {
	return &sdk.Content{
		Parts: func(yield func(sdk.Part, error) bool) {
			yield(sdk.Part{ContentType: b.contentType, Reader: bytes.NewReader(b.data)}, nil)
		},
		Close: func() error { return nil },
	}
}

// encodeRow returns the content of a row. A missing column affects the whole location, and a bad
// value only this row.
func (p Properties) encodeRow(set database.Set, row []database.Value) (body, error) {
	if _, err := pick(set, row, p.Version...); err != nil {
		return body{}, sdk.Disconnected(fmt.Errorf("version: %w", err))
	}
	listed := p.listedColumns()
	values, err := pick(set, row, listed...)
	if err != nil {
		return body{}, sdk.Disconnected(err)
	}
	for i, v := range values {
		if !propertyFits(v.String()) {
			return body{}, sdk.Permanent(fmt.Errorf("column %s cannot be a property, because it exceeds %d bytes or is not UTF-8; shorten it in the query", listed[i], maxProperty))
		}
	}
	if p.Column == "" {
		if err := p.Format.CheckColumns(set); err != nil {
			return body{}, sdk.Disconnected(err)
		}
		data, err := p.Format.EncodeRow(set.Columns, row)
		return body{p.Format.ContentType(), data}, sdk.Permanent(err)
	}
	if values, err = pick(set, row, p.Column); err != nil {
		return body{}, sdk.Disconnected(err)
	}
	switch v := values[0]; v.Kind {
	case database.Null:
		return body{}, sdk.Permanent(fmt.Errorf("column %s is NULL; correct the row, or use COALESCE in the query", p.Column))
	case database.JSON:
		return body{"application/json", []byte(v.Text)}, nil
	default:
		return body{"", []byte(v.Text)}, nil
	}
}

func namesOf(items []sdk.Item) map[string]bool {
	names := make(map[string]bool, len(items))
	for _, it := range items {
		names[it.Key] = true
	}
	return names
}
