package send

import (
	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/inflight"
	"github.com/fairlead-io/fairlead/internal/contract/settling"
)

// These patterns restate onlyReads for validation, which cannot parse a statement. They also match inside
// quoted text, which can only cause a needless warning.
const (
	selectPattern   = `(?is)^(\s|--[^\n]*\n|/\*.*?\*/)*SELECT\b`
	mayWritePattern = `(?i)\(|;\s*\S|\b(INSERT|UPDATE|DELETE|MERGE|EXEC|EXECUTE|INTO)\b`
)

// JSONSchemaExtend tells validation which ports only read, and declares the default of max_in_flight.
func (Properties) JSONSchemaExtend(s *jsonschema.Schema) {
	statement := map[string]any{"pattern": selectPattern, "not": map[string]any{"pattern": mayWritePattern}}
	s.Extras = map[string]any{settling.ReadOnlyKeyword: map[string]any{
		"properties": map[string]any{"statement": statement},
	}}
	inflight.Rule{If: inflight.Unless("id_table", noIDTable), Messages: maxShared, Sends: maxShared, SendsWith: "share_transactions"}.Declare(s)
}
