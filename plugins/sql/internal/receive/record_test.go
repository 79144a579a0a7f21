package receive

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
)

func TestVersionsOfARowShareTheirRecordProperty(t *testing.T) {
	columns := []string{"changed", "id"}
	p := Properties{Key: columns, Cursor: columns}
	record := func(changed, id string) string {
		row := []database.Value{{Kind: database.Text, Text: changed}, {Kind: database.Text, Text: id}}
		return p.item("orders", columns, row).Context[recordProperty]
	}
	if first := record("monday", "7"); first != record("tuesday", "7") || first == record("monday", "8") {
		t.Errorf("%q does not identify the row", first)
	}
}
