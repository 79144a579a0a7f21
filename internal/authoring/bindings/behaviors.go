package bindings

import (
	"maps"
	"slices"
	"strings"
)

// replaceBehaviors applies the components file to the WCF behaviors of a converted endpoint.
func (e *entry) replaceBehaviors() {
	text := e.props.text("EndpointBehaviorConfiguration")
	if text == "" {
		return
	}
	root, err := e.x.reader.parse([]byte(text), 1)
	if err != nil { // the error could quote a password
		e.lacks("its WCF endpoint behaviors cannot be parsed; correct EndpointBehaviorConfiguration in the bindings")
		return
	}
	for _, behavior := range root.children {
		used := component{name: behavior.name, props: newProperties()}
		for _, a := range behavior.attributes {
			used.props.add(&element{name: a.Name.Local, text: a.Value})
		}
		e.c.recordUse(e.endpoint, used)
		e.replaceBehavior(used)
	}
}

func (e *entry) replaceBehavior(used component) {
	r := replacer{&stepBuilder{c: e.c, endpoint: e.endpoint}, e.c.replacements[used.name], used}
	name := shortened(used.name)
	switch {
	case r.replacement == nil:
		remedy := "replace it with auth, headers or steps"
		if e.c.isApplication() {
			remedy = "choose its replacement in " + ComponentsFile + ", and import again"
		}
		e.block(causeComponent.of(name), e.at, "its WCF endpoint behaviors include %s, which has no equivalent; %s", name, remedy)
	case r.processesMessages():
		r.needs("WCF behavior %s can be replaced only with drop or endpoint; correct %s", name, ComponentsFile)
	case r.isOff():
	case r.Drop:
		e.note("WCF behavior %s was dropped, as %s specifies", name, ComponentsFile)
	default:
		for _, key := range slices.Sorted(maps.Keys(r.Endpoint)) {
			e.settings.override(key, r.expandAll(r.Endpoint[key]))
		}
	}
}

// override sets a key, and merges mappings. It ignores case, as the names of headers do.
func (s *section) override(key string, value any) {
	if given, ok := value.(map[string]any); ok {
		merged, ok := s.value(key).(*section)
		if !ok {
			merged = &section{}
		}
		for _, name := range slices.Sorted(maps.Keys(given)) {
			merged.override(name, given[name])
		}
		value = merged
	}
	s.fields = slices.DeleteFunc(s.fields, func(f field) bool { return strings.EqualFold(f.key, key) })
	s.add(key, value, "")
}
