package formats

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxNames limits the different names outside the records that are remembered.
const maxNames = 1000

// Envelope accounts for the XML outside a document's records. An element beside a record, or beside
// one of its ancestors, must be ignored explicitly unless it is a field of its parent: plain text
// that occurs once, before the records. Once any element is ignored explicitly, all must be.
// So must a field or attribute whose value tells the ancestors of different records apart.
type Envelope struct {
	Ignored IgnoredElements
	// Skipped counts the outermost elements without records, other than the root.
	Skipped int64

	open   []container
	record string
	// lists has the names of the records' ancestors. Such an element may also be empty.
	lists map[string]bool
	// others has the elements without records that are not ignored, and whether they may be records.
	others map[placement]bool
	// values has the fields and attributes of the records' ancestors.
	values map[placement]series
	// ancestors counts them by name.
	ancestors map[string]int
}

// series summarizes the values of one field or attribute.
type series struct {
	first string
	count int
	// hasData means that the values are not just the running numbers 1, 2, 3.
	differs, hasData bool
}

type placement struct{ parent, name string }

// container is an open element outside the records.
type container struct {
	name              string
	ignored, isNested bool
	// isParent means that a child is a record. hasRecords includes all descendants.
	isParent, hasRecords bool
	// skipped counts its children without records.
	skipped int64
	// text is the start of its text, and values has its fields and attributes that are not ignored.
	text   string
	values map[string]string
}

// Record notes the start of a record. The record's tokens must not be passed to Token.
func (e *Envelope) Record(name xmlscan.Name) {
	if last := len(e.open) - 1; last >= 0 && !e.open[last].isParent {
		e.record = string(name.Local)
		e.open[last].isParent, e.open[last].hasRecords = true, true
	}
}

// ExpectRecordsIn notes the name of an open element that is an ancestor of records, if there are any.
func (e *Envelope) ExpectRecordsIn(name string) {
	if len(e.lists) < maxNames {
		e.lists[name] = true
	}
}

// Token notes a token outside the records. It returns an error if content would be lost.
func (e *Envelope) Token(t *xmlscan.Token) error {
	last := len(e.open) - 1
	switch {
	case t.Kind == xmlscan.Start && last < 0:
		e.lists, e.others, e.values = map[string]bool{}, map[placement]bool{}, map[placement]series{}
		e.ancestors = map[string]int{}
		e.open = append(e.open, container{name: string(t.Name.Local)})
	case t.Kind == xmlscan.Start:
		e.open[last].isNested = true
		ignored := e.open[last].ignored || e.Ignored.Has(t.Name)
		c := container{name: string(t.Name.Local), ignored: ignored, isNested: len(t.Attrs) > 0}
		for _, a := range t.Attrs {
			if !ignored && !e.Ignored.Has(a.Name) {
				c.note("@"+string(a.Name.Local), string(a.AppendValue(nil)))
			}
		}
		e.open = append(e.open, c)
	case last < 0:
	case t.Kind == xmlscan.Text && len(bytes.TrimSpace(t.Raw)) > 0:
		e.open[last].text = fmt.Sprintf("%.200s", e.open[last].text+string(bytes.TrimSpace(t.AppendText(nil))))
	case t.Kind == xmlscan.End:
		c := e.open[last]
		e.open = e.open[:last]
		return e.close(c)
	}
	return nil
}

func (e *Envelope) close(c container) error {
	isRoot := len(e.open) == 0
	if c.hasRecords || isRoot {
		e.Skipped += c.skipped
	}
	if c.hasRecords {
		e.ExpectRecordsIn(c.name)
		e.compare(c)
	}
	switch {
	case c.isParent && c.text != "":
		return fmt.Errorf("<%s> has text beside its <%s> records, and that text would be lost; ask the sender to remove it", c.name, e.record)
	case isRoot:
		return e.check()
	case c.hasRecords:
		e.open[len(e.open)-1].hasRecords = true
		return nil
	}
	return e.skip(c, &e.open[len(e.open)-1])
}

func (c *container) note(name, value string) {
	if c.values == nil {
		c.values = map[string]string{}
	}
	c.values[name] = fmt.Sprintf("%.200s", value)
}

// compare adds the values of an ancestor of records to those of the earlier ones of its name.
func (e *Envelope) compare(c container) {
	if _, known := e.ancestors[c.name]; known || len(e.ancestors) < maxNames {
		e.ancestors[c.name]++
	}
	for name, value := range c.values {
		at := placement{c.name, name}
		if s, known := e.values[at]; known || len(e.values) < maxNames {
			differs, hasData := known && value != s.first, value != strconv.Itoa(s.count+1)
			e.values[at] = series{cmp.Or(s.first, value), s.count + 1, s.differs || differs, s.hasData || hasData}
		}
	}
}

func (e *Envelope) skip(c container, parent *container) error {
	if parent.skipped++; c.ignored {
		return nil
	}
	if len(e.others) == maxNames {
		return fmt.Errorf("<%s> is among more than %d different elements that would be lost; check the document", c.name, maxNames)
	}
	_, repeats := parent.values[c.name]
	isField := !c.isNested && !parent.hasRecords && !repeats
	if isField {
		parent.note(c.name, c.text)
	}
	at := placement{parent.name, c.name}
	e.others[at] = e.others[at] || !isField
	return nil
}

func (e *Envelope) check() error {
	var names, suspects []string
	for at, mayBeRecord := range e.others {
		if !e.lists[at.parent] || e.lists[at.name] {
			continue
		}
		names = append(names, at.name)
		if mayBeRecord || len(e.Ignored) > 0 || strings.EqualFold(at.name, e.record) {
			suspects = append(suspects, "<"+at.name+">")
		}
	}
	for at, s := range e.values {
		if isOptional := s.count < e.ancestors[at.parent]; isOptional || s.differs && s.hasData {
			names = append(names, strings.TrimPrefix(at.name, "@"))
			suspects = append(suspects, fmt.Sprintf("%s, which differs between the <%s> elements,", at.name, at.parent))
		}
	}
	if suspects == nil {
		return nil
	}
	return lossError(slices.Min(suspects), names)
}

// lossError lists all names, because a list in ignore_elements must be complete.
func lossError(what string, names []string) error {
	list := strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", ")
	return fmt.Errorf("%s is outside the records and would be lost; only if you need none of their content, add %.500s to ignore_elements", what, list)
}

// IgnoredElements is the setting ignore_elements.
type IgnoredElements []xmlscan.NameTest

// ParseIgnoredElements parses the setting.
func ParseIgnoredElements(names []string, namespaces map[string]string) (all IgnoredElements, _ error) {
	var problems []error
	for _, name := range names {
		if path, err := xmlscan.ParsePath("/"+name, namespaces); err == nil && len(path) == 1 {
			all = append(all, path[0])
		} else {
			problems = append(problems, sdk.PropertyErrorf("ignore_elements", "%q is not an element name, or has an unknown prefix", name))
		}
	}
	return all, errors.Join(problems...)
}

// Has reports whether an element is ignored.
func (all IgnoredElements) Has(name xmlscan.Name) bool {
	return slices.ContainsFunc(all, func(test xmlscan.NameTest) bool { return test.Matches(name) })
}
