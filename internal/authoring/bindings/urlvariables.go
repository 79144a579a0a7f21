package bindings

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
)

// promotedVariable returns the property for a variable in a WCF-WebHttp port's URI template, or "" if
// the generated steps do not set it as BizTalk did.
func (e *entry) promotedVariable(name string) string {
	mapping, err := e.x.reader.parse([]byte(e.props.text("VariablePropertyMapping")), 1)
	if err != nil || len(e.maps) > 0 { // a map's output may have another value
		return ""
	}
	i := slices.IndexFunc(mapping.children, func(v *element) bool { return strings.EqualFold(v.attribute("Name"), name) })
	if i < 0 {
		return ""
	}
	property, namespace, key := mapping.children[i].attribute("PropertyName"), mapping.children[i].attribute("PropertyNamespace"), ""
	types := e.types
	if len(types) == 0 {
		types = e.c.schemas.deployed
	}
	for _, r := range types {
		found := slices.DeleteFunc(slices.Clone(r.Promotions), func(p biztalk.Promotion) bool { return p.Name != property || p.Namespace != namespace })
		if len(found) == 0 { // such a message fails, as it did in BizTalk
			continue
		}
		if path, err := messagetypes.ParsePath(found[0].XPath); err != nil || len(found) > 1 ||
			valueKinds[found[0].Type] != textValue || e.c.schemas.hasDefault(r.Schema, path.Leaf()) {
			return ""
		}
		key = propertyKey(found[0].Property)
	}
	if key == "" {
		return ""
	}
	return "custom." + e.c.routing.promoted.name(key)
}
