package convert

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

// writtenKey returns the key for a name if no namespaces are configured. It refuses a prefix that the
// sender can change. Dropping it would be a guess, because later steps may read either spelling.
func (r *elementReader) writtenKey(name xmlscan.Name) (string, error) {
	isStandard := name.Space == xmlscan.XMLNamespace ||
		name.Space == schemaInstanceNamespace && (string(name.Prefix) == "xsi" || string(name.Local) == "nil")
	if name.Prefix == nil || isStandard {
		return name.Qualified(), nil
	}
	var prefixes []string
	unprefixed := ""
	for _, b := range r.scanner.Declared(r.scanner.Inherited(nil)) {
		if b.Prefix == "" {
			unprefixed = fmt.Sprintf(" and namespace: %q", b.URI)
		} else if b.Prefix != "xsi" {
			prefixes = append(prefixes, fmt.Sprintf("%s: %q", b.Prefix, b.URI))
		}
	}
	remedy := fmt.Sprintf("for the key %q, set namespaces: {%.2000s}%s", name.Qualified(), strings.Join(prefixes, ", "), unprefixed)
	if name.Space == r.rootNamespace {
		remedy = fmt.Sprintf("for the key %q, set namespace: %q; %s", name.Local, name.Space, remedy)
	}
	return "", fmt.Errorf("%s has a prefix, so its JSON key would depend on the sender; %s", name.Qualified(), remedy)
}
