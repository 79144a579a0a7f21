package bindings

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// valueKind groups the XSD types whose values are compared alike.
type valueKind int

const (
	textValue valueKind = iota
	integerValue
	numberValue
	booleanValue
	timeValue
)

var valueKinds = func() map[string]valueKind {
	all := map[string]valueKind{}
	for kind, types := range map[valueKind]string{
		integerValue: `byte short int long integer unsignedByte unsignedShort unsignedInt unsignedLong
			positiveInteger negativeInteger nonPositiveInteger nonNegativeInteger`,
		numberValue:  "decimal float double",
		booleanValue: "boolean",
		timeValue:    "date time dateTime gDay gMonth gMonthDay gYear gYearMonth",
	} {
		for name := range strings.FieldsSeq(types) {
			all[name] = kind
		}
	}
	return all
}()

// promotedNames assigns a name under custom. to each promoted property, and translates the filter
// statements that use one.
type promotedNames struct {
	schemas    *schemaSet
	taken      names
	byProperty map[string]string
	filtered   map[string]bool
	assigned   map[string]bool // by the components file
}

func newPromotedNames(schemas *schemaSet, replacements map[string]*replacement) promotedNames {
	assigned := map[string]bool{}
	for _, r := range replacements {
		if r != nil {
			for property := range r.Set {
				assigned[property] = true
			}
		}
	}
	reserved := names{"name": 1, "size": 1, "modified": 1} // steps cannot set these
	return promotedNames{schemas, reserved, map[string]string{}, map[string]bool{}, assigned}
}

func (p *promotedNames) name(property string) string {
	if p.byProperty[property] == "" {
		p.byProperty[property] = strings.ReplaceAll(p.taken.of(typeName(property), "property"), "-", "_")
	}
	return p.byProperty[property]
}

// isDefined reports whether one of the application's own property schemas has the property.
func (p *promotedNames) isDefined(name string) bool {
	property, err := p.schemas.Property(name)
	return err == nil && !isSystemProperty(property)
}

var decimal = regexp.MustCompile(`^-?\d+(\.\d+)?$`)

func (p *promotedNames) condition(s statement) condition {
	p.filtered[s.property] = true
	name := p.name(s.property)
	key, ordering := quote("custom."+name), strings.ContainsAny(s.op, "<>")
	property, err := p.schemas.Property(s.property)
	c, kind := condition{class: typedMessage}, valueKinds[property.Type]
	// Unless a component or an orchestration sets the property, the schema that promotes it is missing.
	neverSet := len(p.schemas.promoting[s.property]) == 0 && len(p.schemas.Orchestrations) == 0
	if p.assigned[s.property] {
		c.class = assignedClass(s.property)
		c.assigned = true
	} else if err != nil || neverSet {
		c.promoted = name
	}
	switch {
	case err != nil && ordering && decimal.MatchString(strings.TrimSpace(s.value)):
		kind, c.note = numberValue, fmt.Sprintf("the route compares %s as a number, because the export does not have its type", shortened(s.property))
	case kind == textValue && ordering:
		c.note = fmt.Sprintf("the route orders %s by character code; BizTalk used the collation of its database", shortened(s.property))
	}
	c.expression = compareAs(kind, key, s)
	return c
}

// compareAs is like compare for a typed property. It returns "" if there is no equivalent, as for
// times, which BizTalk read in the server's time zone and culture.
func compareAs(kind valueKind, key string, s statement) string {
	// A padded value stands for a fixed-width field, whose padding a step may have removed.
	if text := strings.TrimSpace(s.value); kind == textValue && text != s.value && s.op != "exists" && s.op != "?" {
		return fmt.Sprintf("context[%s].trim() %s %s", key, s.op, quote(text))
	}
	if kind == textValue || s.op == "exists" || s.op == "?" {
		return compare(key, s)
	}
	value := strings.ToLower(strings.TrimSpace(s.value))
	if n, err := strconv.ParseInt(value, 10, 64); kind == integerValue && err == nil {
		return fmt.Sprintf("int(context[%s].trim()) %s %d", key, s.op, n)
	}
	if flag, err := strconv.ParseBool(value); kind == booleanValue && err == nil {
		return fmt.Sprintf("bool(context[%s].trim()) %s %t", key, s.op, flag)
	}
	if kind == numberValue && decimal.MatchString(value) {
		return fmt.Sprintf("double(context[%s].trim()) %s double(%s)", key, s.op, quote(value))
	}
	return ""
}
