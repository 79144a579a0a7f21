package convert

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
)

// warnOfPrefixes asks for the settings that make keys independent of the sender. They cannot be
// required, because deployed flows read keys such as "ns0:Order".
func (s settings) warnOfPrefixes(p *problems) {
	const warning = `is not set, so JSON keys change with the sender's XML prefixes, and later steps may read null; ` +
		`set it to the document's namespace URI, or set namespaces: {ns0: URI} for keys such as "ns0:Order", ` +
		`or namespaces: {} if the XML has no namespaces`
	unset := s.Namespace == "" && s.Namespaces == nil && len(s.Schemas) == 0
	canWarn := os.Getenv(checkwarning.Env) != ""
	p.addIf(s.toJSONDocument() && unset && canWarn, "namespace", checkwarning.Prefix+warning)
}

// prefixCheck finds the names in arrays and types that a document has only with another prefix.
// Their rules would silently match nothing.
type prefixCheck map[string]*listedName

// listedName is one local name from the settings.
type listedName struct {
	keys  []string // as the settings spell it
	found bool
	// other and namespace describe an occurrence with an unlisted prefix.
	other, namespace string
}

func (s settings) newPrefixCheck() prefixCheck {
	c := prefixCheck{}
	for _, selector := range slices.Concat(s.Arrays, slices.Sorted(maps.Keys(s.Types))) {
		for key := range strings.SplitSeq(selector, "/") {
			local := localKey(key)
			if c[local] == nil {
				c[local] = &listedName{}
			}
			c[local].keys = append(c[local].keys, key)
		}
	}
	return c
}

// localKey returns the part of a key that a sender cannot choose. An attribute keeps its colon,
// because without a prefix it is in no namespace.
func localKey(key string) string {
	_, local, hasPrefix := strings.Cut(key, ":")
	switch {
	case !hasPrefix:
		return key
	case strings.HasPrefix(key, "@"):
		return "@:" + local
	}
	return local
}

func (c prefixCheck) note(key, namespace string, isExtension bool) {
	switch name := c[localKey(key)]; {
	case name == nil:
	case slices.Contains(name.keys, key):
		name.found = true
	case isExtension && slices.Contains(name.keys, localKey(key)):
	case namespace != "":
		name.other = key
		name.namespace = namespace
	}
}

// err returns an error for the first mismatch, given the namespace of the root element.
func (c prefixCheck) err(rootNamespace string) error {
	for _, local := range slices.Sorted(maps.Keys(c)) {
		name := c[local]
		if name.found || name.other == "" {
			continue
		}
		advice := fmt.Sprintf("give %q a prefix in namespaces, and use that prefix in arrays and types", name.namespace)
		if name.keys[0] == local && name.namespace == rootNamespace {
			advice = fmt.Sprintf("set namespace: %q", name.namespace)
		}
		return fmt.Errorf("arrays or types lists %s, but the document has %s; to accept any prefix, %s", name.keys[0], name.other, advice)
	}
	return nil
}
