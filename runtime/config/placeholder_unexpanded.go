package config

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/sdk"
)

var anyPlaceholder = regexp.MustCompile(`\{\{\s*[A-Za-z][^{}]*\}\}`)

// unexpandedPlaceholders reports placeholders in properties that are not templates. A broker or server
// may create whatever such a property names, and then accept messages that nobody reads.
func (e *endpointCheck) unexpandedPlaceholders(root map[string]any, values map[string]any, p keyPath) {
	eachText(root, root, values, p, func(s map[string]any, text string, at keyPath) {
		found := anyPlaceholder.FindString(text)
		if found == "" || s["writeOnly"] == true || e.isSuspect(at) {
			return
		}
		property := subschema(root, at[len(p)]) // empty if the adapter does not describe it
		if len(property) == 0 || showsPlaceholder(property) || showsPlaceholder(s) {
			return
		}
		remedy := "use a fixed value; if the braces are intended, put the value in a reference such as ${file:PATH}"
		if enabler := templateEnabler(root, at[len(p)]); values[enabler] != nil {
			return
		} else if enabler != "" {
			remedy = "set " + enabler + " to make it a template, or " + remedy
		}
		report := e.warnf
		// Other syntax may belong to the adapter or to the other system.
		if _, err := sdk.ParseTemplate(found); err == nil {
			report = e.errorf
		}
		report(at, remedy, "is not a template, so %s would be used literally", found)
	})
}

// templateEnabler returns the property that makes another one a template, or "".
func templateEnabler(root map[string]any, property string) string {
	enablers, _ := root[itemcontext.TemplatesKeyword].(map[string]any)
	enabler, _ := enablers[property].(string)
	return enabler
}

// showsPlaceholder also recognizes the properties that an adapter expands in its own way.
func showsPlaceholder(s map[string]any) bool {
	return strings.Contains(fmt.Sprint(s["examples"], s["default"], s["description"]), "{{")
}
