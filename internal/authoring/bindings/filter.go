package bindings

import (
	"fmt"
	"slices"
	"strings"
)

// statement is one comparison in a filter.
type statement struct{ property, op, value string }

func (s statement) hasVariable() bool { return hasPlaceholder(s.value) }

var operators = []string{"==", "<", "<=", ">", ">=", "!=", "exists"}

// filterGroup is a conjunction of statements. A filter matches if any of its groups does.
type filterGroup []statement

func (g filterGroup) String() string {
	parts := make([]string, len(g))
	for i, s := range g {
		parts[i] = strings.TrimSpace(fmt.Sprintf("%s %s %s", s.property, s.op, shownValue(s.property, s.value)))
	}
	return shortened(strings.Join(parts, " && "))
}

// readFilter returns the groups of a filter, except empty ones, which match nothing.
func (r *reader) readFilter(filter *element) (groups []filterGroup, err error) {
	root, err := r.embedded(filter)
	if err != nil || root == nil {
		return nil, err
	}
	if len(filter.all("Group")) > 0 { // the groups have no wrapper element
		root = filter
	}
	for _, e := range root.all("Group") {
		var g filterGroup
		for _, s := range e.all("Statement") {
			op := "?"
			if n := wholeNumber(s.attribute("Operator"), len(operators)); n < len(operators) {
				op = operators[n]
			}
			g = append(g, statement{s.attribute("Property"), op, filterValue(s)})
		}
		if len(g) > 0 {
			groups = append(groups, g)
		}
	}
	return groups, nil
}

// filterValue keeps the padding of a value only if the property can come from a message's field.
func filterValue(s *element) string {
	namespace, _, _ := strings.Cut(s.attribute("Property"), ".")
	if slices.Contains([]string{"BTS", "EDI", "ErrorReport"}, namespace) || slices.Contains(adapterNamespaces, namespace) {
		return s.attribute("Value")
	}
	return s.rawAttribute("Value")
}

// selector evaluates the statements whose outcome is fixed for each endpoint, such as those about
// a port's name.
type selector[T any] struct {
	all        []T
	properties map[string]func(T) string
	index      map[statement][]T // by equality statement, with a lowercase value
}

func newSelector[T any](all []T, properties map[string]func(T) string) *selector[T] {
	s := &selector[T]{all: all, properties: properties, index: map[statement][]T{}}
	for property, of := range properties {
		for _, e := range all {
			key := statement{property, "==", strings.ToLower(of(e))}
			s.index[key] = append(s.index[key], e)
		}
	}
	return s
}

// partition separates the statements that the selector can evaluate from the rest.
func (s *selector[T]) partition(g filterGroup) (own, rest filterGroup) {
	for _, st := range g {
		if s.properties[st.property] != nil && (st.op == "==" || st.op == "!=" || st.op == "exists") {
			own = append(own, st)
		} else {
			rest = append(rest, st)
		}
	}
	return own, rest
}

// partitionResolved is like partition, but cannot evaluate a variable that no endpoint shares,
// because it could stand for any of them.
func (s *selector[T]) partitionResolved(g filterGroup) (own, rest filterGroup) {
	candidates, rest := s.partition(g)
	for _, st := range candidates {
		shared := len(s.index[statement{st.property, "==", strings.ToLower(st.value)}]) > 0
		if st.hasVariable() && !shared {
			rest = append(rest, st)
		} else {
			own = append(own, st)
		}
	}
	return own, rest
}

// matching returns the endpoints that match all statements, which must come from partition.
func (s *selector[T]) matching(g filterGroup) []T {
	candidates := s.all
	for _, st := range g {
		if indexed := s.index[statement{st.property, st.op, strings.ToLower(st.value)}]; st.op == "==" && len(indexed) < len(candidates) {
			candidates = indexed
		}
	}
	return slices.DeleteFunc(slices.Clone(candidates), func(e T) bool {
		return slices.ContainsFunc(g, func(st statement) bool {
			return st.op != "exists" && strings.EqualFold(s.properties[st.property](e), st.value) != (st.op == "==")
		})
	})
}

// locationProperties returns the properties in a namespace that identify a receive location.
func locationProperties(namespace string) map[string]func(*location) string {
	return map[string]func(*location) string{
		namespace + ".ReceivePortName":          func(l *location) string { return l.receivePort },
		namespace + ".ReceiveLocationName":      func(l *location) string { return l.title },
		namespace + ".InboundTransportLocation": func(l *location) string { return l.address },
		namespace + ".InboundTransportType":     func(l *location) string { return l.adapter },
	}
}
