package transform

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
)

// readTable returns a lookup table as JSON.
func readTable(files map[string][]byte, name string) ([]byte, error) {
	content, err := listedFile(files, name)
	switch extension := strings.ToLower(path.Ext(name)); {
	case err != nil || extension == ".json":
		return content, err
	case extension == ".csv" || extension == ".tsv":
		return csvTable(content)
	}
	return nil, fmt.Errorf("%s must be a .json, .csv or .tsv file", name)
}

// tableValue stays JSON, so that a number keeps its digits.
type tableValue struct{ json.RawMessage }

// JSONSchema describes the value, because a deployment's differences hide values that have no schema.
func (tableValue) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{Description: "Any value."}
}

// inlineTable maps the key of each entry to the entry.
func inlineTable(entries []map[string]tableValue) ([]byte, error) {
	table := map[string]any{}
	for i, entry := range entries {
		var key string
		if err := json.Unmarshal(entry["key"].RawMessage, &key); err != nil || key == "" {
			return nil, fmt.Errorf("entry %d needs a key that is a string; put a number in quotes", i+1)
		}
		if table[key] != nil {
			return nil, fmt.Errorf("two entries have the key %q; change one", key)
		}
		table[key] = entry
	}
	return json.Marshal(table)
}

// csvTable maps the value in each row's first column to the row.
func csvTable(content []byte) ([]byte, error) {
	r, err := csvfile.NewReader(bytes.NewReader(content), csvfile.Settings{Header: new(true), SkipDelimiterSpaces: true})
	if err != nil {
		return nil, err
	}
	columns, lines, table := slices.Clone(r.Header().Fields), map[string]string{}, []byte{'{'}
	for {
		row, err := r.Read()
		switch {
		case errors.Is(err, io.EOF) && len(lines) == 0:
			return nil, errors.New("the table needs a header and at least one row")
		case errors.Is(err, io.EOF):
			return append(table[:len(table)-1], '}'), nil
		case err != nil:
			return nil, err
		}
		key := row.Fields[0]
		if first, ok := lines[key]; ok {
			return nil, fmt.Errorf("the key %q is on %s and on %s; remove one", key, first, row.Position())
		}
		lines[key], table = row.Position(), append(jsonscan.AppendString(table, key), ":{"...)
		for i, value := range row.Fields[:min(len(row.Fields), len(columns))] {
			if i == 0 || columns[i] != "" {
				table = append(jsonscan.AppendString(append(jsonscan.AppendString(table, columns[i]), ':'), value), ',')
			}
		}
		table = append(table[:len(table)-1], "},"...)
	}
}
