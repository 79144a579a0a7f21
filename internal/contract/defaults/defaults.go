// Package defaults maps the version in a deployment's defaults line to values of ordinary settings.
//
// A schema's own defaults are those of [Implied]. A setting that has another default in another
// version declares that in its schema, so the runtime knows no adapter's settings and an adapter never
// sees the version. A released version's values must never change.
package defaults

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
)

const (
	// Oldest is inherited by the applications that last ran on release 0.4.0.
	Oldest = "0.4"
	// Implied applies to a file without the line.
	Implied = "0.5"
	// Latest is the version for new files.
	Latest = "0.8"

	// Key is the line's key.
	Key = "defaults"
	// Line is the whole line for a new YAML file.
	Line = Key + `: "` + Latest + `"`

	// Keyword holds the [Row] of a top-level property in a JSON Schema.
	Keyword = "x-fairlead-defaults"
	// LegacyKeyword marks a switch that exists only to keep an old result. Forms and reference pages omit
	// it. Editors know this keyword, and omit it from their suggestions.
	LegacyKeyword = "doNotSuggest"
	// SinceKeyword has the release that added a setting with values for versions that were already
	// released. Those values are never stored, because the adapters of those releases would reject them.
	// The node that runs the adapter adds them.
	SinceKeyword = "x-fairlead-since"
)

// Versions lists the versions, oldest first.
var Versions = []string{Oldest, Implied, "0.6", "0.7", Latest}

// StepsSeePartIDs reports whether the steps after a split get each part's own ID and number. It is not a
// setting, because they then get the item's ID in another property.
func StepsSeePartIDs(version string) bool {
	return slices.Index(Versions, version) >= slices.Index(Versions, "0.8")
}

// KeepsBrokerHeaders reports whether a response keeps the broker headers that look like credentials.
func KeepsBrokerHeaders(version string) bool {
	return slices.Index(Versions, version) >= slices.Index(Versions, "0.8")
}

// Row has the values of one setting by version. A value for a version after [Implied] also applies to
// later versions, and a value for a version before it also applies to earlier ones. A nil value
// returns to the schema's default.
type Row map[string]any

// At returns the setting's value in a version, or nil if the schema's default applies.
func (r Row) At(version string) any {
	i := slices.Index(Versions, version)
	implied := slices.Index(Versions, Implied)
	for i >= 0 && i != implied {
		if value, listed := r[Versions[i]]; listed {
			return value
		}
		if i < implied {
			i++
		} else {
			i--
		}
	}
	return nil
}

// Table has the rows of one schema, by setting.
type Table map[string]Row

// Of returns the table that a JSON Schema declares. Malformed rows are left out.
func Of(schema []byte) Table {
	return tableOf(schema, func(property) bool { return true })
}

// LegacyOf is like [Of], but returns only the settings with [LegacyKeyword].
func LegacyOf(schema []byte) Table {
	return tableOf(schema, func(p property) bool { return p.Legacy })
}

// StoredOf is like [Of], but returns only the settings that a deployment with this version stores.
func StoredOf(schema []byte, version string) Table {
	return tableOf(schema, func(p property) bool { return slices.Index(Versions, p.Since) <= slices.Index(Versions, version) })
}

type property struct {
	Row    Row    `json:"x-fairlead-defaults"`
	Legacy bool   `json:"doNotSuggest"`
	Since  string `json:"x-fairlead-since"`
}

func tableOf(schema []byte, wanted func(property) bool) Table {
	if !bytes.Contains(schema, []byte(Keyword)) {
		return nil
	}
	var declared struct {
		Properties map[string]property `json:"properties"`
	}
	_ = json.Unmarshal(schema, &declared) // it skips values of other types, such as the schema "true"
	table := Table{}
	for name, property := range declared.Properties {
		maps.DeleteFunc(property.Row, func(_ string, value any) bool { return value != nil && !isScalar(value) })
		if len(property.Row) > 0 && wanted(property) {
			table[name] = property.Row
		}
	}
	return table
}

func isScalar(value any) bool {
	switch value.(type) {
	case string, bool, float64:
		return true
	}
	return false
}

// Missing returns the values that a version adds to the given settings.
func (t Table) Missing(version string, given map[string]any) map[string]any {
	missing := map[string]any{}
	for name, row := range t {
		_, isSet := given[name]
		if value := row.At(version); value != nil && !isSet {
			missing[name] = value
		}
	}
	return missing
}

// Apply returns the given settings together with the missing ones. It does not modify given.
func (t Table) Apply(version string, given map[string]any) map[string]any {
	all := t.Missing(version, given)
	if len(all) == 0 {
		return given
	}
	maps.Copy(all, given)
	return all
}
