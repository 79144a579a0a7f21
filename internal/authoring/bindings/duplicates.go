package bindings

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// definitions holds the first definition of each port and group, by kind and lowercase name. These
// names are unique across BizTalk applications, but several exports can list the same one.
type definitions map[[2]string]definition

type definition struct {
	file string
	at   *element
}

// removeRepeats removes the ports and groups that are already defined from an export. It returns an
// error if two definitions of a name differ.
func (d definitions) removeRepeats(file string, root *element, overrides func(first, later string) bool) error {
	for _, kind := range []struct{ element, title string }{
		{"SendPort", "send port"}, {"DistributionList", "send port group"}, {"ReceivePort", "receive port"},
	} {
		collection := root.child(kind.element + "Collection")
		var kept []*element
		for _, e := range collection.all(kind.element) {
			name := e.attribute("Name")
			key := [2]string{kind.element, strings.ToLower(name)}
			if first, repeated := d[key]; !repeated || name == "" {
				d[key], kept = definition{file, e}, append(kept, e)
			} else if at := firstDifference(e, first.at); at != nil && !overrides(first.file, file) {
				// The values can contain passwords.
				return fmt.Errorf("%s:%d: %s %s differs in <%s> from its definition at %s:%d; export both files again, or remove one definition",
					file, at.line, kind.title, shortened(name), shortened(at.name), first.file, first.at.line)
			}
		}
		collection.children = kept
	}
	return nil
}

// firstDifference returns the first element in a that differs from its counterpart in b, or nil.
func firstDifference(a, b *element) *element {
	sameLine := func(x, y string) bool { return strings.TrimSpace(x) == strings.TrimSpace(y) }
	lines := func(e *element) []string { return strings.Split(strings.TrimSpace(e.text), "\n") }
	if !strings.EqualFold(a.name, b.name) || len(a.children) != len(b.children) ||
		!slices.EqualFunc(lines(a), lines(b), sameLine) || !maps.Equal(plainAttributes(a), plainAttributes(b)) {
		return a
	}
	for i, child := range a.children {
		if at := firstDifference(child, b.children[i]); at != nil {
			return at
		}
	}
	return nil
}

// plainAttributes omits namespace declarations and attributes such as xsi:nil.
func plainAttributes(e *element) map[string]string {
	values := map[string]string{}
	for _, a := range e.attributes {
		if a.Name.Space == "" && a.Name.Local != "xmlns" {
			values[strings.ToLower(a.Name.Local)] = strings.TrimSpace(a.Value)
		}
	}
	return values
}
