// Package propertyrole finds endpoint properties by the role that the adapter's schema declares for
// them, so that the runtime need not know their names. undeclared.go has the fallbacks for adapters
// that declare nothing.
package propertyrole

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Roles holds the declarations of one receive or send schema. The zero value describes an adapter
// that declares nothing or is not installed.
type Roles struct {
	listenAddress string
	listenPath    string
	listenTLS     string

	replaceProperty string
	replaceValue    any // a string or a bool

	// latestOnly is the property that confirms the default of latestOnlyPolicy, which is to overwrite.
	latestOnly       string
	latestOnlyPolicy string

	// fileName is the property that names the overwritten file.
	fileName        string
	defaultFileName string
}

// Parse reads the roles from a JSON Schema. An invalid schema declares nothing.
func Parse(schema []byte) Roles {
	var decoded map[string]any
	if json.Unmarshal(schema, &decoded) != nil {
		return Roles{}
	}
	return Of(decoded)
}

// Of reads the roles from a decoded JSON Schema, ignoring declarations that it does not understand.
// If several properties declare one role, the last in alphabetical order gets it.
func Of(schema map[string]any) Roles {
	var r Roles
	properties, _ := schema["properties"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		keywords, _ := properties[name].(map[string]any)
		switch keywords[protocol.ListenerKeyword] {
		case protocol.ListenerAddress:
			r.listenAddress = name
		case protocol.ListenerPath:
			r.listenPath = name
		case protocol.ListenerTLS:
			r.listenTLS = name
		}
		switch value := keywords[protocol.ReplacesKeyword].(type) {
		case string, bool:
			r.replaceProperty = name
			r.replaceValue = value
		}
		rule, _ := keywords[protocol.LatestOnlyKeyword].(string)
		fileName, condition, _ := strings.Cut(rule, " ")
		if declared, ok := properties[fileName].(map[string]any); ok {
			r.fileName = fileName
			r.defaultFileName, _ = declared["default"].(string)
		}
		policy, overwrites, _ := strings.Cut(condition, "=")
		if declared, _ := properties[policy].(map[string]any); declared["default"] == overwrites {
			r.latestOnly = name
			r.latestOnlyPolicy = policy
		}
	}
	return r
}

// ListenAddress returns the name of the property that holds a listener's host:port.
func (r Roles) ListenAddress() string { return cmp.Or(r.listenAddress, undeclared.listenAddress) }

// ListenPath returns the name of the property that distinguishes listeners on one address.
func (r Roles) ListenPath() string { return cmp.Or(r.listenPath, undeclared.listenPath) }

// ListenTLS returns the name of the property that is set if a listener uses TLS.
func (r Roles) ListenTLS() string { return cmp.Or(r.listenTLS, undeclared.listenTLS) }

// Replaces reports whether a send port's endpoint asks to overwrite existing files. The property's
// default counts only if the endpoint confirms it, because a default does not show what is intended.
func (r Roles) Replaces(endpoint map[string]any) bool {
	if endpoint[r.latestOnly] == true && endpoint[r.latestOnlyPolicy] == nil {
		return true
	}
	if r.replaceProperty == "" {
		r = undeclared
	}
	return endpoint[r.replaceProperty] == r.replaceValue
}

// ReplacedName reports whether a send port overwrites existing files, even if only by default. It also
// returns the template of their names, or "" if the adapter does not declare it.
func (r Roles) ReplacedName(endpoint map[string]any) (template string, replaces bool) {
	template, _ = endpoint[r.fileName].(string)
	byDefault := r.latestOnlyPolicy != "" && endpoint[r.latestOnlyPolicy] == nil
	return cmp.Or(template, r.defaultFileName), byDefault || r.Replaces(endpoint)
}
