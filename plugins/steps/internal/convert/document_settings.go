package convert

import (
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/xsdtypes"
)

// DocumentSettings apply to conversions between JSON and XML.
type DocumentSettings struct {
	Namespaces    map[string]string   `json:"namespaces,omitempty" jsonschema_description:"Between JSON and XML: namespace URIs, by the prefix that the JSON keys use."`
	Schemas       []string            `json:"schemas,omitempty" jsonschema_description:"From XML to JSON: XML Schema files to take arrays and types from. The first one that declares the message's root element applies. List them, and all that they import or include, under the step's files."`
	Arrays        []string            `json:"arrays,omitempty" jsonschema_description:"From XML to JSON: elements that are always arrays, each as Name, Parent/Name or *. With a parent, a missing element is an empty array. From X12, EDIFACT or HL7: elements that may repeat, such as PID_3."`
	OtherRepeats  string              `json:"other_repeats,omitempty" jsonschema:"enum=fail,enum=array" jsonschema_description:"From XML to JSON: whether a repeated element that is not listed in arrays fails the message, or becomes an array only where it repeats. Default: fail. From X12, EDIFACT or HL7, further repetitions go under a key such as PID_13_more by default, and array also lets a program change only the first."`
	Types         map[string]string   `json:"types,omitempty" jsonschema_description:"From XML to JSON: types by Name, Parent/Name, @attribute, Element/@attribute or *. A type is string, number, integer, boolean, object, sequence or mixed. From X12, EDIFACT or HL7: text or components, by element or *."`
	ElementOrder  map[string][]string `json:"element_order,omitempty" jsonschema_description:"From JSON to XML: the order of an element's children, by Name or Parent/Name. Unlisted children come last. Default: the order of the keys."`
	Nulls         string              `json:"nulls,omitempty" jsonschema:"enum=nil,enum=omit,enum=empty" jsonschema_description:"From JSON to XML: whether null becomes an element with xsi:nil, no element, or an empty element. Default: nil."`
	Dialect       string              `json:"dialect,omitempty" jsonschema:"enum=biztalk" jsonschema_description:"From JSON to XML: rewrite numbers and times like BizTalk's JSON decoder, and fail the message where its result is unknown."`
	EmptyElements string              `json:"empty_elements,omitempty" jsonschema:"enum=as_text,enum=as_null,enum=fail" jsonschema_description:"From XML to JSON: whether an empty element without attributes is treated as empty text, becomes null, or fails the message. fail also applies to xsi:nil. Default: as_text."`

	schemas []*xsdtypes.Schema
	reserve func() error // for the current message; see documentSize
}

func (s settings) toJSONDocument() bool { return s.From == "xml" && s.To == "json" }
func (s settings) toXMLDocument() bool  { return s.From == "json" && s.To == "xml" }

// isDocument reports whether the conversion keeps the input's nesting, instead of reading a table.
func (s settings) isDocument() bool { return s.toJSONDocument() || s.toXMLDocument() }

func (s settings) knowsNamespaces() bool {
	return s.Namespace != "" || len(s.Namespaces) > 0 || len(s.Schemas) > 0
}

var standardPrefixes = strings.NewReplacer("xml:", "", "xsi:", "")

func (s settings) checkDocument(p *problems) {
	const toJSON, toXML = "applies only from XML to JSON", "applies only from JSON to XML"
	p.addIf(len(s.Namespaces) > 0 && !s.isDocument(), "namespaces", "applies only between JSON and XML")
	p.addIf(len(s.Arrays) > 0 && !s.toJSONDocument(), "arrays", toJSON)
	p.addIf(s.OtherRepeats != "" && !s.toJSONDocument(), "other_repeats", toJSON)
	p.addIf(len(s.Types) > 0 && !s.toJSONDocument(), "types", toJSON)
	p.addIf(len(s.ElementOrder) > 0 && !s.toXMLDocument(), "element_order", toXML)
	p.addIf(s.Nulls != "" && !s.toXMLDocument(), "nulls", toXML)
	p.addIf(s.Dialect != "" && (!s.toXMLDocument() || s.Record != ""), "dialect", toXML+", without record")
	p.addIf(s.EmptyElements != "" && !s.toJSONDocument(), "empty_elements", toJSON)
	if !s.isDocument() {
		return
	}
	const tablesOnly = "does not apply between JSON and XML; reshape the JSON with a transform step"
	p.addIf(len(s.Fields) > 0, "fields", tablesOnly)
	p.addIf(s.Path != "", "path", tablesOnly)
	p.addIf(s.toJSONDocument() && s.Record == "" && s.JSONStyle != "" && s.JSONStyle != "object", "json_style", "requires record")
	p.addIf(s.toJSONDocument() && s.Record == "" && s.OnEmpty != "", "on_empty", "requires record")
	selectors := strings.Join(slices.AppendSeq(slices.Clone(s.Arrays), maps.Keys(s.Types)), " ")
	hasPrefix := strings.Contains(standardPrefixes.Replace(selectors), ":")
	p.addIf(hasPrefix && !s.knowsNamespaces(), "namespaces", "must give the URI of each prefix in arrays and types")
	seen := map[string]bool{}
	for _, prefix := range slices.Sorted(maps.Keys(s.Namespaces)) {
		uri := s.Namespaces[prefix]
		p.addIf(prefix == "" || !isBinding(prefix, uri), "namespaces."+prefix, "must be a prefix that is not reserved, with a URI")
		p.addIf(seen[uri], "namespaces."+prefix, "has the same URI as another prefix; remove one")
		seen[uri] = true
	}
	const selector = "must name elements as Name, Parent/Name or *"
	for _, name := range s.Arrays {
		p.addIf(!isSelector(name), "arrays", selector)
	}
	for _, name := range slices.Sorted(maps.Keys(s.ElementOrder)) {
		p.addIf(!isSelector(name), "element_order."+name, selector)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Types)) {
		p.addIf(!isSelector(strings.Replace(name, "@", "", 1)), "types."+name, selector)
		isShape := !strings.Contains(name, "@") && slices.Contains([]string{"object", "sequence", "mixed"}, s.Types[name])
		p.addIf(!isShape && !isScalarType(s.Types[name]), "types."+name, "must be string, number, integer or boolean, or for an element, object, sequence or mixed")
	}
}

func isScalarType(name string) bool {
	return name == "string" || name == "number" || name == "integer" || name == "boolean"
}

func isBinding(prefix, uri string) bool {
	return (prefix == "" || xmlscan.IsName(prefix) && uri != "") && prefix != "xmlns" && (prefix == "xml") == (uri == xmlscan.XMLNamespace)
}

func isSelector(s string) bool {
	levels := strings.Split(s, "/")
	return s == "*" || len(levels) <= 2 && !slices.ContainsFunc(levels, func(name string) bool { return qualifiedName(name) != name })
}

// ruleFor returns the most specific rule for a name.
func ruleFor[T any](rules map[string]T, parent, name string) T {
	if rule, ok := rules[parent+"/"+name]; ok {
		return rule
	} else if rule, ok := rules[name]; ok {
		return rule
	}
	return rules["*"]
}
