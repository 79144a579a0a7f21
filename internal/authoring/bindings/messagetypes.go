package bindings

import (
	"bytes"
	"cmp"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
)

// roots is a list of message types.
type roots []*biztalk.Root

func (all roots) where(keep func(*biztalk.Root) bool) roots {
	return slices.DeleteFunc(slices.Clone(all), func(r *biztalk.Root) bool { return !keep(r) })
}

func (all roots) with(more ...*biztalk.Root) roots {
	all = slices.Clip(all)
	for _, r := range more {
		if !slices.Contains(all, r) {
			all = append(all, r)
		}
	}
	return all
}

func (all roots) named(messageType string) roots {
	return all.where(func(r *biztalk.Root) bool { return r.MessageType() == messageType })
}

func isEnvelope(r *biztalk.Root) bool { return r.Schema.Envelope && r.BodyXPath != "" }
func isDocument(r *biztalk.Root) bool { return !isEnvelope(r) }
func promotes(r *biztalk.Root) bool   { return len(r.Promotions) > 0 }

// schemaSet indexes the application's schemas. Without an application, it is empty.
type schemaSet struct {
	*biztalk.Application
	deployed roots
	// promoting has a type for each promotion of a property, by propertyKey.
	promoting  map[string]roots
	parsed     map[*biztalk.Schema]*element
	stems      map[*biztalk.Schema]string
	takenStems names
}

func newSchemaSet(a *biztalk.Application) *schemaSet {
	s := &schemaSet{Application: cmp.Or(a, &biztalk.Application{}), promoting: map[string]roots{},
		parsed: map[*biztalk.Schema]*element{}, stems: map[*biztalk.Schema]string{}, takenStems: names{}}
	for _, schema := range s.Schemas {
		s.deployed = append(s.deployed, schema.Roots...)
	}
	for _, r := range s.deployed {
		for _, p := range r.Promotions {
			key := propertyKey(p.Property)
			s.promoting[key] = append(s.promoting[key], r)
		}
	}
	return s
}

func propertyKey(p biztalk.Property) string { return cmp.Or(p.TypeName, p.Namespace+"."+p.Name) }

// isSystemProperty reports whether BizTalk or an adapter sets or reads a property. They do neither
// with the parties' names.
func isSystemProperty(p biztalk.Property) bool {
	return strings.HasPrefix(strings.ToLower(p.Namespace), "http://schemas.microsoft.com/") && !strings.Contains(p.Namespace, "/sample") &&
		p.Name != "SourceParty" && p.Name != "DestinationParty"
}

const importSchemas = "import the application's MSI or assemblies with fairlead import biztalk"

// listedRoots resolves a component's list of schemas. role describes them in a blocker.
func (b *stepBuilder) listedRoots(role, list string) (all roots) {
	for name := range strings.SplitSeq(list, "|") {
		if strings.TrimSpace(name) == "" {
			continue
		}
		found, err := b.c.schemas.Roots(name)
		if err != nil {
			b.needsFor(causeSchema.of(schemaNames(name)), "%s %v; %s", role, err, importSchemas)
		}
		for _, r := range found {
			b.expect(r.MessageType())
		}
		all = all.with(found...)
	}
	return all
}

// typedStep returns a step whose types setting lists the given message types, if there are any.
func (b *stepBuilder) typedStep(name string, types roots, with *section) *section {
	if len(types) == 0 {
		return step(name, with)
	}
	file := messagetypes.File{}
	for _, r := range types {
		d := b.define(r)
		if other, ok := file[r.MessageType()]; ok && b.isUsable(r) && !reflect.DeepEqual(d, other) {
			b.refuse(r, causeSchema.of(r.MessageType()), "several schemas define message type %s differently; import only one, or name one in the pipeline's document or envelope schemas", shortened(r.MessageType()))
		}
		if !b.isUsable(r) {
			d = messagetypes.Definition{Refuse: b.refused[r.MessageType()].text}
		}
		file[r.MessageType()] = d
	}
	title := types[0].Name
	if len(types) == len(b.c.schemas.deployed) {
		title = "all"
	}
	var content bytes.Buffer
	encoder := yaml.NewEncoder(&content)
	encoder.SetIndent(2)
	encodeErr := cmp.Or(encoder.Encode(file), encoder.Close())
	path, err := b.c.generated.add("types", title, ".yaml", content.Bytes())
	if err = cmp.Or(encodeErr, err); err != nil {
		b.needs("its message types cannot be listed: %v", err)
		return step(name, with)
	}
	b.reportRefusals(types, path)
	with.fields = slices.Insert(with.fields, 0, field{key: "types", value: path})
	return step(name, with, path)
}

// define leaves out unsupported paths. checkPromotions reports those that matter.
func (b *stepBuilder) define(r *biztalk.Root) messagetypes.Definition {
	d := messagetypes.Definition{Properties: map[string]string{}}
	if bodyPath(r) != nil {
		d.Body = r.BodyXPath
	}
	for _, p := range r.Promotions {
		if _, err := messagetypes.ParsePath(p.XPath); err == nil {
			d.Properties[b.c.routing.promoted.name(propertyKey(p.Property))] = p.XPath
		}
	}
	return d
}

// bodyPath returns nil unless r is an envelope with a supported body XPath.
func bodyPath(r *biztalk.Root) *messagetypes.Path {
	if path, err := messagetypes.ParsePath(r.BodyXPath); isEnvelope(r) && err == nil && path.Attribute == nil {
		return path
	}
	return nil
}

// checkPromotions reports the promotions, or when sending the demotions, that steps cannot reproduce.
func (b *stepBuilder) checkPromotions(types roots) {
	for _, r := range types {
		for _, p := range r.Promotions {
			if problem := b.promotionProblem(r, p); problem != "" {
				b.refuse(r, causeSchema.of(r.TypeName), "schema %s links a field to property %s, %s; add a step that does so", shortened(r.TypeName), shortened(p.Name), problem)
			}
		}
	}
}

func (b *stepBuilder) promotionProblem(r *biztalk.Root, p biztalk.Promotion) string {
	key := propertyKey(p.Property)
	// A value can only be demoted into another field than its own.
	matters := len(b.c.schemas.promoting[key]) > 1 || b.receiving && b.c.routing.promoted.filtered[key]
	switch path, err := messagetypes.ParsePath(p.XPath); {
	case isSystemProperty(p.Property):
		return "which belongs to BizTalk or an adapter"
	case !matters:
	case err != nil:
		return "by an XPath that is not a plain path"
	case slices.ContainsFunc(r.Promotions, func(o biztalk.Promotion) bool { return o.Property == p.Property && o.XPath != p.XPath }):
		return "which it also links to another field"
	case b.c.schemas.hasDefault(r.Schema, path.Leaf()):
		return "and the field has a default or fixed value"
	case !b.receiving && valueKinds[p.Type] == timeValue:
		return "whose value BizTalk converted to UTC"
	}
	return ""
}

// subscribedTypes returns the message types that a port's filters can match, or nil for any.
func (c *converter) subscribedTypes(subscriptions []*subscription) (all roots) {
	for _, s := range subscriptions {
		if i := slices.IndexFunc(s.conditions, func(c condition) bool { return c.messageType != "" }); i >= 0 {
			all = all.with(c.schemas.deployed.named(s.conditions[i].messageType)...)
			continue
		}
		if s.locations == nil {
			return nil
		}
		for _, l := range s.locations {
			if len(l.types) == 0 {
				return nil
			}
			all = all.with(l.types...)
		}
	}
	return all
}

// possibleTypes returns the types that a message can have after the steps so far.
func (b *stepBuilder) possibleTypes() roots {
	if len(b.types) > 0 {
		return b.types
	}
	return b.c.schemas.deployed
}

func hasType(name string) string {
	return compare(quote(messageType), statement{op: "==", value: name})
}
