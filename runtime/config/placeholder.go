package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// placeholders rejects file names that would collide between messages. Adapters cannot reject
// them, because their validation also applies to running deployments, which must keep working.
func (e *endpointCheck) placeholders(section, name string, s *schema, values map[string]any) {
	p := keyPath{section, name, "endpoint"}
	e.macros(section, name, s.raw, values, p)
	e.literalPlaceholders(s.raw, values, p)
	e.undeclaredPlaceholders(s.raw, values, p)
	e.unexpandedPlaceholders(s.raw, values, p)
	for _, property := range properties(s.raw) {
		rule, ok := subschema(s.raw, property)[protocol.LatestOnlyKeyword].(string)
		if !ok {
			continue
		}
		named, condition, _ := strings.Cut(rule, " ")
		other, value, _ := strings.Cut(condition, "=")
		confirmed := valueOr(s, values, property) == true
		switch {
		case valueOr(s, values, other) != value:
			if confirmed {
				e.warnf(p.with(property), "remove it", "has no effect with %s: %v", other, valueOr(s, values, other))
			}
		case !confirmed && !e.isSuspect(p.with(named)):
			_, explicit := values[other]
			risk := e.warnf
			if !explicit {
				risk = e.errorf
			}
			before := len(e.findings)
			e.sameName(s, values, p, named, property, risk)
			if !explicit && len(e.findings) == before {
				e.repeatedName(s, values, p, named, other, risk)
			}
		}
	}
}

// valueOr is a property's value in the file, or its default.
func valueOr(s *schema, values map[string]any, property string) any {
	if v, ok := values[property]; ok {
		return v
	}
	return subschema(s.raw, property)["default"]
}

// reportFunc adds a warning or an error.
type reportFunc func(p keyPath, remedy, problem string, args ...any)

// sameName refuses a name that is equal for all messages, because each message would replace the
// one before, and reports a name that only differs by time. The property confirm allows such names.
func (e *endpointCheck) sameName(s *schema, values map[string]any, p keyPath, named, confirm string, risk reportFunc) {
	text, _ := valueOr(s, values, named).(string)
	if refs, _ := references(text); len(refs) > 0 {
		return // the name is not known until run time
	}
	for _, property := range properties(s.raw) {
		other, _ := valueOr(s, values, property).(string)
		if takesPlaceholders(subschema(s.raw, property)) && variesPerMessage(other) {
			return
		}
	}
	remedy := "add {{fairlead.id}} or another placeholder; to keep only the latest message, set " + confirm + ": true"
	if t, err := sdk.ParseTemplate(text); err == nil && !t.Varies() {
		e.errorf(p.with(named), remedy, "%s is the same for all messages: each would overwrite the previous one", quoted(text))
	} else if err == nil {
		risk(p.with(named), remedy, "%s is the same for messages sent at the same time: each would overwrite the previous one", quoted(text))
	}
}

// repeatedName reports if two messages can get the same name, and the policy for that case was left
// at its default, which overwrites the earlier message.
func (e *endpointCheck) repeatedName(s *schema, values map[string]any, p keyPath, named, policy string, risk reportFunc) {
	for _, property := range properties(s.raw) {
		text, _ := valueOr(s, values, property).(string)
		if refs, _ := references(text); property == named && len(refs) > 0 {
			return // the name is not known here
		}
		t, err := sdk.ParseTemplate(text)
		unique := err == nil && (t.Unique() || e.namesBatch(p[1], t))
		if unique && takesPlaceholders(subschema(s.raw, property)) {
			return
		}
	}
	name, _ := valueOr(s, values, named).(string)
	overwrites := valueOr(s, values, policy)
	risk(p.with(named), fmt.Sprintf("add {{fairlead.id}} to it, or set %s explicitly; %s: %v accepts the risk", policy, policy, overwrites),
		"%s is not unique per message, and %s defaults to %v: a message can overwrite an earlier one that no consumer has fetched", quoted(name), policy, overwrites)
}

// variesPerMessage reports whether a template contains a value of the message itself.
func variesPerMessage(text string) bool {
	t, err := sdk.ParseTemplate(text)
	return err == nil && slices.ContainsFunc(t.Properties(), func(property string) bool {
		return property != "fairlead.location" && property != "fairlead.redelivered"
	})
}

// takesPlaceholders reports whether a property is a template: its schema has an example
// with a placeholder.
func takesPlaceholders(s map[string]any) bool { return exampleOf(s) != "" }

func exampleOf(s map[string]any) string {
	examples, _ := s["examples"].([]any)
	for _, example := range examples {
		if text, ok := example.(string); ok && strings.Contains(text, "{{") {
			return text
		}
	}
	return ""
}

// macro matches the placeholders of other products.
var macro = regexp.MustCompile(`%[A-Za-z][A-Za-z0-9_.]*%`)

// encoded matches percent-encoding, which is allowed in names.
var encoded = regexp.MustCompile(`^%[0-9A-F]{2}`)

// biztalkMacros maps lowercase BizTalk Server macros to their replacements. The source file name
// is handled separately.
var biztalkMacros = map[string]string{
	"%messageid%":          "{{fairlead.id}}",
	"%datetime%":           "{{now:2006-01-02T150405}}",
	"%datetime.tz%":        "{{now:2006-01-02T150405Z}}",
	"%datetime_bts2000%":   "{{now:20060102150405.000}}",
	"%time%":               "{{now:150405}}",
	"%time.tz%":            "{{now:150405Z}}",
	"%sourceparty%":        "{{fairlead.location}}",
	"%sourcepartyid%":      "{{fairlead.location}}",
	"%destinationparty%":   "the literal name, since a port has one destination",
	"%destinationpartyid%": "the literal name, since a port has one destination",
}

const sourceFileName = "%sourcefilename%"

// macros rejects placeholders of other products, which would end up in the name literally.
func (e *endpointCheck) macros(section, name string, root map[string]any, values map[string]any, p keyPath) {
	eachText(root, root, values, p, func(s map[string]any, text string, at keyPath) {
		example := exampleOf(s)
		if example == "" {
			return
		}
		for _, found := range macro.FindAllString(text, -1) {
			if _, known := biztalkMacros[strings.ToLower(found)]; !known && encoded.MatchString(found) {
				continue
			}
			e.errorf(at, e.macroRemedy(section, name, found, example), "%s is not a Fairlead placeholder and would be used literally", found)
			e.suspect(at)
		}
	})
}

// macroRemedy suggests a replacement for a macro.
func (e *endpointCheck) macroRemedy(section, name, found, example string) string {
	if _, err := sdk.ParseTemplate(example); err != nil {
		return "use a form such as " + example // the property has its own placeholders
	}
	if strings.EqualFold(found, sourceFileName) {
		return "use " + strings.Join(e.fileNames(section, name), " or ")
	}
	if today, ok := biztalkMacros[strings.ToLower(found)]; ok {
		return "use " + today
	}
	return "use a placeholder such as " + example + ", or ${env:NAME} for an environment variable"
}

// fileNames returns the file name placeholders of the adapters that the endpoint gets messages from.
func (e *endpointCheck) fileNames(section, name string) (placeholders []string) {
	add := func(location string) {
		adapter := e.text("receive_locations", location, "adapter")
		if one := "{{" + adapter + ".name}}"; e.takesFiles(adapter) && !slices.Contains(placeholders, one) {
			placeholders = append(placeholders, one)
		}
	}
	if section == "receive_locations" {
		add(name)
	} else {
		for _, location := range e.names("receive_locations") {
			if e.reaches(location, name) {
				add(location)
			}
		}
	}
	if len(placeholders) == 0 {
		return []string{"{{filename}}"}
	}
	return placeholders
}

// Placeholder returns the replacement for a BizTalk Server macro such as %MessageID%. It does
// not handle %SourceFileName%.
func Placeholder(macro string) (today string, ok bool) {
	today, ok = biztalkMacros[strings.ToLower(macro)]
	return today, ok && strings.HasPrefix(today, "{{")
}
