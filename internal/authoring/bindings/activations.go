package bindings

import (
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

const (
	typeProperty      = "BTS.MessageType"
	operationProperty = "BTS.Operation"
)

// designerOperators translates the operators of an orchestration's filter.
var designerOperators = map[string]string{
	"Equals": "==", "NotEquals": "!=", "Exists": "exists",
	"LessThan": "<", "LessThanOrEquals": "<=", "GreaterThan": ">", "GreaterThanOrEquals": ">=",
}

// untypedMessages are the types for which BizTalk subscribes without a message type.
var untypedMessages = []string{"System.Xml.XmlDocument", "Microsoft.XLANGs.BaseTypes.Any"}

// hasMissingType stands for the test of a type whose schema was not imported.
var hasMissingType = statement{typeProperty, "exists", "(unknown)"}

// receive subscribes a queue to the messages that an inbound port received. A receive that follows
// a correlation has no filter, so the program gets all messages of its type.
func (b *programBuilder) receive(logical logicalPort) {
	defined := b.o.definedPort(logical.name)
	task := "read the messages that match the orchestration's filter"
	var binding filterGroup
	switch {
	case logical.receivePort != "":
		task = "read the messages of receive port " + shortened(logical.receivePort)
		binding = filterGroup{{"BTS.ReceivePortName", "==", logical.receivePort}}
	case defined.Partner:
		b.feed(logical.name, "read the messages of another orchestration, whose program must write them here")
		return
	case len(b.o.definitions) == 0:
		b.feed(logical.name, task+", for which you have to add a route")
		return
	}
	var groups []filterGroup
	var missing []string
	for _, a := range defined.Actions {
		types := b.schemas.ofMessage(a.Message)
		for _, r := range types {
			ofType := slices.Concat(binding, filterGroup{{typeProperty, "==", r.MessageType()}})
			groups = append(groups, activationGroups(ofType, a.Filter)...)
		}
		switch {
		case len(types) > 0:
		case binding != nil || slices.Contains(untypedMessages, a.Message):
			groups = append(groups, activationGroups(binding, a.Filter)...)
		default:
			missing = append(missing, a.Message)
			groups = append(groups, activationGroups(filterGroup{hasMissingType}, a.Filter)...)
		}
	}
	if len(groups) == 0 {
		groups = activationGroups(binding, nil)
	}
	p := b.feed(logical.name, task, groups...)
	p.lacksType = len(missing) > 0
	for _, name := range missing {
		p.block(causeSchema.of(name), p.at, "it receives messages of type %s, which is not in the imported files, so it has no route and may read any XML; import that schema's assembly", shortened(name))
	}
}

// activationGroups returns the groups of a receive's filter, each with the common statements.
func activationGroups(common filterGroup, filter [][]biztalk.Predicate) (groups []filterGroup) {
	for _, predicates := range filter {
		g := slices.Clone(common)
		for _, p := range predicates {
			if s := statementOf(p); !slices.Contains(g, s) {
				g = append(g, s)
			}
		}
		groups = append(groups, g)
	}
	switch {
	case len(groups) > 0:
		return groups
	case len(common) > 0:
		return []filterGroup{common}
	}
	return []filterGroup{{{"BTS.ReceivePortName", "exists", ""}}}
}

// statementOf gives a comparison with anything but a literal an unknown operator.
func statementOf(p biztalk.Predicate) statement {
	s := statement{p.Property, designerOperators[p.Operator], strings.TrimSpace(p.Value)}
	switch text, err := strconv.Unquote(s.value); {
	case err == nil:
		s.value = text
	case strings.HasPrefix(s.value, `@"`) && strings.Count(s.value, `"`) == 2:
		s.value = strings.Trim(s.value[1:], `"`)
	case s.op == "exists", s.value == "true", s.value == "false", decimal.MatchString(s.value):
	default:
		s.op = "?"
	}
	return s
}

// ofMessage returns the schemas of an orchestration's message: several if versions differ, or none.
func (s *schemaSet) ofMessage(name string) roots {
	found := s.deployed.where(func(r *biztalk.Root) bool {
		return strings.ReplaceAll(r.TypeName, "+", ".") == name || r.Schema.TypeName+"."+r.Name == name
	})
	if len(found) == 0 {
		found, _ = s.Roots(name) // finds a file outside any project
	}
	if i := strings.LastIndex(name, "."); len(found) == 0 && i > 0 { // such a file with several roots
		found, _ = s.Roots(name[:i] + "+" + name[i+1:])
	}
	return found
}

// describeOutput sets the message types and operations that an outbound port published.
func (b *programBuilder) describeOutput(l *location, sends []biztalk.Action) {
	var operations []string
	allTyped := true
	for _, a := range sends {
		types := b.schemas.ofMessage(a.Message)
		allTyped = allTyped && len(types) > 0
		l.types = l.types.with(types...)
		operations = append(operations, a.Operation)
	}
	if !allTyped {
		l.types = nil
	}
	for _, r := range l.types {
		l.publishes = append(l.publishes, r.MessageType())
	}
	// An orchestration promotes a property only through the message's schema or a correlation set.
	correlates := func(a biztalk.Action) bool { return a.Correlated }
	if len(l.types) > 0 && !slices.ContainsFunc(sends, correlates) {
		l.neverPromotes = b.schemas.promotedOnlyByOthers(l.types)
	}
	slices.Sort(operations)
	if operations = slices.Compact(operations); len(operations) == 1 {
		l.soleOperation = operations[0]
		return
	}
	for _, name := range operations {
		l.operationClasses = append(l.operationClasses, operationClass(name))
	}
}

// promotedOnlyByOthers returns the application's promoted properties that none of the types promotes.
func (s *schemaSet) promotedOnlyByOthers(types roots) map[string]bool {
	found := map[string]bool{}
	for _, r := range s.deployed {
		for _, p := range r.Promotions {
			found[propertyKey(p.Property)] = !isSystemProperty(p.Property)
		}
	}
	for _, r := range types {
		for _, p := range r.Promotions {
			delete(found, propertyKey(p.Property))
		}
	}
	return found
}

// filterElement writes groups as the filter of a send port.
func filterElement(at *element, groups []filterGroup) *element {
	filter := &element{line: at.line}
	for _, g := range groups {
		group := &element{name: "Group"}
		for _, s := range g {
			op := strconv.Itoa(slices.Index(operators, s.op))
			group.children = append(group.children, syntheticElement("Statement", "Property", s.property, "Operator", op, "Value", s.value))
		}
		filter.children = append(filter.children, group)
	}
	return filter
}
