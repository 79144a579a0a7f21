package flatfile

import (
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/fixedfile"
)

// maxDigits limits a number that is added to a total.
const maxDigits = 100

// totalSpec says how a control field's value follows from other entries.
type totalSpec struct {
	Count  []string            `yaml:"count"`
	Sum    []string            `yaml:"sum"`
	Hash   []string            `yaml:"hash"`
	Copy   []string            `yaml:"copy"`
	Blocks bool                `yaml:"blocks"`
	Where  map[string][]string `yaml:"where"`
	// Optional accepts an empty field when reading.
	Optional bool `yaml:"optional"`
}

type total struct {
	*totalSpec
	field *node
	// scope is the smallest node that contains the field and its sources.
	scope *node
	// early is set if the field is written before all of its sources are known.
	early bool
}

// term is one source of a total.
type term struct {
	total  *total
	source *node
	where  map[*node][]string
}

func (c *compiler) compileTotal(n *node) {
	t, report := &total{totalSpec: n.Control, field: n, scope: n.parent}, c.reporter(n)
	paths := slices.Concat(t.Count, t.Sum, t.Hash, t.Copy)
	report(t.Blocks == (len(paths) > 0) || len(paths) != max(len(t.Count), len(t.Sum), len(t.Hash), len(t.Copy)), "control", "must have one of count, sum, hash, copy and blocks")
	report(len(t.Copy) == 0 && !n.Numeric(), "control", "requires type: integer or type: number")
	report(len(t.Hash) > 0 && (n.Width == 0 || n.Type != "integer"), "hash", "requires a width and type: integer")
	report(t.Blocks && (c.file.Block.Records == 0 || t.Where != nil), "blocks", "requires block.records, and cannot have where")
	if t.Blocks {
		t.scope, t.early = c.top, slices.ContainsFunc(c.nodes[n.id+1:], func(m *node) bool { return m.counted })
	}
	for _, path := range paths {
		source, err := c.find(path)
		if err != nil {
			report(true, "control:", err.Error())
			return
		}
		c.compileTerm(t, source)
	}
	report(n.repeatsWithin(t.scope) && (len(t.Copy) == 0 || t.early), "control", "cannot be in an entry that repeats apart from its sources")
	n.total, n.watched, t.scope.resets = t, true, append(t.scope.resets, t)
}

func (c *compiler) compileTerm(t *total, source *node) {
	report := c.reporter(t.field)
	if len(t.Count) == 0 {
		report(source.kind != field || source.Control != nil, "control:", source.String()+" must be a field without a control of its own")
		source.watched = true
	}
	if len(t.Sum)+len(t.Hash) > 0 {
		source.summed = true
	}
	added, at := term{t, source, map[*node][]string{}}, source
	if len(t.Where) > 0 && source.kind == field {
		at = source.owner // the condition's field may come later in the record
		report(source.repeats(), "where", "does not apply to a field that repeats")
		source.watched = true
	}
	for name, values := range t.Where {
		i := slices.IndexFunc(at.members, func(m *node) bool { return m.Name == name && m.kind == field && !m.repeats() && m.Control == nil })
		if report(i < 0, "where:", fmt.Sprintf("%s has no single field %q", at, name)); i >= 0 {
			added.where[at.members[i]], at.members[i].watched = values, true
		}
	}
	at.terms = append(at.terms, added)
	t.scope, t.early = t.scope.commonAncestor(source.parent).commonAncestor(at), t.early || at.lastID >= t.field.id
}

// tally computes totals while a file is read or written.
type tally struct {
	*Layout
	records int64
	sums    map[*total]*sum
	// texts holds the text of the watched fields in the open records.
	texts map[*node]string
}

type sum struct {
	number big.Rat
	places int
	copied string
}

func newTally(l *Layout) *tally {
	return &tally{Layout: l, sums: map[*total]*sum{}, texts: map[*node]string{}}
}

// covers reports whether the message has all the sources of a total. A part may not.
func (y *tally) covers(t *total) bool { return t != nil && y.top.contains(t.scope) }

func (y *tally) begin(n *node) {
	if n.counted {
		y.records++
	}
	for _, t := range n.resets {
		y.sums[t] = &sum{}
	}
	for _, m := range n.members {
		if m.watched {
			delete(y.texts, m)
		}
	}
}

// field ends a field, given its text in the file.
func (y *tally) field(n *node, text string) error {
	if n.watched {
		y.texts[n] = strings.Clone(text)
	}
	return y.end(n)
}

func (y *tally) end(n *node) error {
	for _, t := range n.terms {
		if y.covers(t.total) && y.applies(t) {
			if err := y.add(y.sums[t.total], t); err != nil {
				return err
			}
		}
	}
	return nil
}

func (y *tally) applies(t term) bool {
	for n, values := range t.where {
		if !slices.Contains(values, y.texts[n]) {
			return false
		}
	}
	_, present := y.texts[t.source]
	return present || !t.source.watched
}

func (y *tally) add(s *sum, t term) (err error) {
	value := "1"
	switch text := y.texts[t.source]; {
	case len(t.total.Copy) > 0:
		s.copied, err = y.decode(t.source, text)
		return err
	case len(t.total.Count) > 0:
	case strings.TrimSpace(text) == "":
		return nil
	default:
		number := fixedfile.Field{Type: "number", Decimals: t.source.Decimals}
		if value, err = number.Parse(strings.TrimSpace(text), y.separator()); err != nil {
			return t.source.problem(err)
		}
	}
	number, ok := exact(value)
	if !ok {
		return fmt.Errorf("%s has an exponent or more than %d digits, so it cannot be added to %s; correct the value", t.source, maxDigits, t.total.field)
	}
	_, fraction, _ := strings.Cut(value, ".")
	s.places = max(s.places, len(fraction))
	s.number.Add(&s.number, number)
	return nil
}

func exact(number string) (*big.Rat, bool) {
	if len(number) > maxDigits || strings.ContainsAny(number, "eE") {
		return nil, false
	}
	return new(big.Rat).SetString(number)
}

// value returns a total so far, as it would be in JSON or XML.
func (y *tally) value(t *total) string {
	s := y.sums[t]
	switch size := int64(y.file.Block.Records); {
	case t.Blocks:
		return strconv.FormatInt((y.records+size-1)/size, 10)
	case len(t.Copy) > 0:
		return s.copied
	case len(t.Hash) > 0:
		digits := strings.NewReplacer(".", "", "-", "").Replace(s.number.FloatString(s.places))
		return digits[max(0, len(digits)-t.field.Width):]
	}
	return s.number.FloatString(s.places)
}

// verify compares a total with its field's text.
func (y *tally) verify(t *total, text string) error {
	stated, err := y.decode(t.field, text)
	if err != nil || stated == "" && t.Optional {
		return err
	}
	computed := y.value(t)
	a, aOK := exact(stated)
	b, bOK := exact(computed)
	switch {
	case strings.TrimSpace(stated) == strings.TrimSpace(computed), t.field.Numeric() && aOK && bOK && a.Cmp(b) == 0:
		return nil
	case len(t.Copy) > 0:
		return fmt.Errorf("%s differs from %s; ask the sender for a corrected file", t.field, strings.Join(t.Copy, " or "))
	case stated == "":
		stated = "empty"
	}
	return fmt.Errorf("control total %s is %.40s, but the records give %s; the file is incomplete or was edited, so ask the sender for a corrected file", t.field, stated, computed)
}

// total returns the number of records. A part that is only a piece of a record counts as one.
func (y *tally) total() int64 {
	if y.top.parent != nil {
		return max(y.records, 1)
	}
	return y.records
}
