package flatfile

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/fixedfile"
	"github.com/fairlead-io/fairlead/sdk"
)

// Output is the destination of a flat file.
type Output struct {
	Target  io.Writer
	Charset *text.Charset
	BOM     bool
	// CRLF writes the layout's LF delimiters as CRLF.
	CRLF bool
}

// writer makes one pass over a document.
type writer struct {
	syntax
	target   io.Writer
	crlf     bool
	document document
	tally    *tally
	blanks   Blanks

	// early holds the totals that precede their sources, for each occurrence of their scope. A
	// first pass without output collects them.
	early      map[*total][]string
	earlyBytes int
	collecting bool

	buffer []byte
	// holds is the number of open nodes that still need their text in the buffer.
	holds int
	// delimited is the record whose delimiter was written last, and delimiterEnd its end in the buffer.
	delimited    *node
	delimiterEnd int
	// err is set if two delimiters have merged.
	err error
}

// slots is the state of an open record.
type slots struct {
	record *node
	used   bool
	// needed is the length of the buffer without the empty, optional slots at its end.
	needed int
	// vacant is an untagged node that has left out a slot, so that later values would move.
	vacant *node
}

func (l *Layout) write(out Output, blanks Blanks, open func() (decoder, error)) (counts sdk.RecordCounts, _ error) {
	ruler, err := fixedfile.NewRuler(l.file.WidthUnit, out.Charset)
	if err != nil {
		return counts, err
	}
	d, err := open()
	if err != nil {
		return counts, err
	}
	root, err := d.root(l.top)
	if err != nil {
		return counts, err
	}
	w := &writer{syntax: syntax{Layout: l, ruler: ruler}, crlf: out.CRLF, document: document{open: open}, early: map[*total][]string{}}
	if w.collecting = slices.ContainsFunc(l.nodes, func(n *node) bool { return n.total != nil && n.total.early }); w.collecting {
		if _, err := w.pass(io.Discard, root, blanks); err != nil {
			return counts, err
		}
		w.collecting = false
	}
	if out.CRLF || slices.ContainsFunc(l.nodes, func(n *node) bool { return n.Delimiter == "\r\n" }) {
		out.Charset = out.Charset.StandardNewline() // CRLF in EBCDIC is 0x0D 0x25
	}
	target := text.NewWriter(out.Target, out.Charset, out.BOM)
	if counts, err = w.pass(target, root, blanks); err != nil {
		return counts, err
	}
	return counts, target.Close()
}

func (w *writer) pass(target io.Writer, root item, blanks Blanks) (sdk.RecordCounts, error) {
	w.target, w.tally, w.document.decoders = target, newTally(w.Layout), map[*node]decoder{}
	w.delimited = nil
	w.blanks = maps.Clone(blanks)
	top := w.top
	if err := w.content(top, root, &slots{record: top.scope}); err != nil {
		return sdk.RecordCounts{}, sdk.At(fmt.Sprintf("output record %d", max(w.tally.records, 1)), err)
	}
	counts := sdk.RecordCounts{In: w.tally.total(), Out: w.tally.total()}
	if block := w.file.Block; block.Filler != "" && top.parent == nil {
		for s := (&slots{record: top, used: true}); counts.Out%int64(block.Records) != 0; counts.Out++ {
			w.open(s)
			w.buffer = append(w.buffer, block.Filler...)
			w.close(s)
		}
	}
	if top.lacksNewline() {
		w.appendDelimiter(top.scope)
	}
	return counts, w.flush()
}

// lacksNewline reports whether a part is made of lines, but its last line ending belongs to the
// enclosing record.
func (n *node) lacksNewline() bool {
	return n.scope.hasLines() && (n.kind == record || n.scope.Order != postfix)
}

func (w *writer) flush() error {
	if w.holds > 0 && len(w.buffer) > maxHeldBytes {
		return fmt.Errorf("the record exceeds the limit of %d MiB; send smaller records", maxHeldBytes>>20)
	} else if w.holds > 0 {
		return nil
	}
	_, err := w.target.Write(w.buffer)
	w.buffer, w.delimiterEnd = w.buffer[:0], w.delimiterEnd-len(w.buffer)
	return cmp.Or(w.err, err)
}

func (w *writer) appendDelimiter(n *node) {
	if last := w.delimited; last != nil && w.delimiterEnd == len(w.buffer) && w.stopLength(last, last.Delimiter+n.Delimiter) > len(last.Delimiter) {
		w.err = fmt.Errorf("the delimiters around an empty value in %s would be read as one; set always_quote for it, or correct the value", last)
	}
	if w.crlf && n.Delimiter == "\n" && !w.exactNewlines {
		w.buffer = append(w.buffer, '\r')
	}
	w.buffer = append(w.buffer, n.Delimiter...)
	w.delimited, w.delimiterEnd = n, len(w.buffer)
}

func (w *writer) open(s *slots) {
	if s.record.Order == prefix || s.record.Order == infix && s.used {
		w.appendDelimiter(s.record)
	}
	s.used = true
}

func (w *writer) close(s *slots) {
	if s.record.Order == postfix {
		w.appendDelimiter(s.record)
	}
}

// has reports whether the item has content for one of its node's descendants.
func (it item) has(n *node) bool {
	if n.Name != "" {
		return it.members[n.index].count > 0
	}
	return slices.ContainsFunc(n.children, it.has)
}

// occurrences writes everything that the owner's item has for n.
func (w *writer) occurrences(n *node, owner item, s *slots) error {
	if !owner.has(n) {
		return w.absent(n, owner, s)
	}
	if n.Name == "" {
		return w.occurrence(n, owner, s)
	}
	l := owner.members[n.index]
	if l.count < n.min || l.count > n.max {
		return fmt.Errorf("%s occurs %d times, but the layout requires %s; correct the document", n, l.count, n.Occurs)
	}
	for i := range l.count {
		it, err := w.document.item(n, l, i)
		if err == nil {
			err = w.occurrence(n, it, s)
		}
		if err != nil {
			return err
		}
	}
	if l.count < n.max && n.kind == field {
		s.vacant = n
	}
	return nil
}

// absent writes a node that the document lacks, from defaults and totals.
func (w *writer) absent(n *node, owner item, s *slots) error {
	switch {
	case w.tally.covers(n.total) && n.Default != nil:
		return w.occurrence(n, item{null: true}, s)
	case n.kind == field && !n.repeats() && n.Default != nil:
		return w.occurrence(n, item{text: *n.Default}, s)
	case n.kind == field && n.min == 1 && !n.repeats() && len(n.Values) == 1:
		return w.occurrence(n, item{text: n.Values[0]}, s)
	case w.dropsDelimiter(n):
		s.vacant = n
		return nil
	case n.kind == field && (n.leavesSlot || w.tally.covers(n.total)):
		return w.occurrence(n, item{}, s)
	case n.leavesSlot:
		w.open(s)
		w.close(s)
		return nil
	case n.min == 0:
		if n.kind == field || !n.repeats() && n.parent.withinRecord() && n.first()[0].Tag == "" {
			s.vacant = n
		}
		return nil
	case n.Name == "":
		return w.occurrence(n, owner, s)
	case n.repeats() || n.kind == field && !w.file.OmitEmpty || n.kind != field && w.bizTalk() && !n.mayBeAbsent():
		return fmt.Errorf("%s is missing; add it to the document, or check occurs and default in the layout", n)
	}
	return w.occurrence(n, item{members: make([]list, len(n.members))}, s)
}

// occurrence writes one occurrence with its delimiter.
func (w *writer) occurrence(n *node, it item, s *slots) error {
	if !n.takesSlot() {
		return w.content(n, it, s)
	}
	if s.vacant != nil && n.first()[0].Tag == "" {
		return fmt.Errorf("%s would take the place of %s, which has too few values; correct the document", n, s.vacant)
	}
	s.vacant = nil
	w.open(s)
	start, checked := len(w.buffer), len(n.rivals) > 0 || n.counted && w.file.Block.Filler != ""
	if checked {
		w.holds++
	}
	if err := w.content(n, it, s); err != nil {
		return err
	}
	if checked {
		w.holds--
		written := string(w.buffer[start:])
		if r := w.rival(n, written); r != nil {
			return fmt.Errorf("%s would be read as %s, because it has the tag %q; correct the value", n, r, r.Tag)
		} else if n.counted && w.atFiller(written) {
			return fmt.Errorf("%s would be read as the block's filler; correct its values", n)
		}
	}
	needed := len(w.buffer) > start || !n.leavesSlot && !w.bizTalk()
	if w.close(s); needed {
		s.needed = len(w.buffer)
	}
	if n.counted || len(w.buffer) >= flushBytes {
		return w.flush()
	}
	return nil
}

func (w *writer) content(n *node, it item, s *slots) (err error) {
	switch w.tally.begin(n); n.kind {
	case field:
		return w.field(n, it)
	case record:
		err = w.record(n, it)
	case group:
		err = w.children(n, it, s)
	case choice:
		err = w.choice(n, it, s)
	}
	if err != nil {
		return err
	}
	return cmp.Or(w.tally.end(n), w.endTotals(n))
}

func (w *writer) endTotals(n *node) error {
	for _, t := range n.resets {
		if t.early && w.collecting {
			value := w.tally.value(t)
			if w.earlyBytes += len(value) + itemBytes; w.earlyBytes > maxDocumentBytes {
				return fmt.Errorf("the totals for %s exceed the limit of %d MiB; write smaller files", t.field, maxDocumentBytes>>20)
			}
			w.early[t] = append(w.early[t], value)
		} else if t.early {
			w.early[t] = w.early[t][1:]
		}
	}
	return nil
}

func (w *writer) children(n *node, it item, s *slots) error {
	for _, child := range n.children {
		if err := w.occurrences(child, it, s); err != nil {
			return err
		}
	}
	return nil
}

func (w *writer) choice(n *node, it item, s *slots) error {
	i := slices.IndexFunc(n.children, it.has)
	if i < 0 {
		i = slices.IndexFunc(n.children, (*node).mayBeAbsent)
	}
	if i >= 0 && !slices.ContainsFunc(n.children[i+1:], it.has) {
		return w.occurrences(n.children[i], it, s)
	}
	var names []string
	for _, child := range n.children {
		if child.Name == "" {
			child = child.first()[0]
		}
		names = append(names, child.String())
	}
	return fmt.Errorf("exactly one of %s is required; correct the document", strings.Join(names, ", "))
}

func (w *writer) record(n *node, it item) error {
	if n.TagOffset != nil || n.TrimDelimiters {
		w.holds++
		defer func() { w.holds-- }()
	}
	if n.TagOffset == nil {
		w.buffer = append(w.buffer, n.Tag...)
	}
	start := len(w.buffer)
	s := slots{record: n, needed: start}
	switch err := w.children(n, it, &s); {
	case err != nil:
		return err
	case n.TrimDelimiters:
		w.buffer, w.delimited = w.buffer[:s.needed], nil
	case n.TagOffset != nil:
		return w.overlayTag(n, start)
	}
	return nil
}

// overlayTag writes a tag over the fields of the record at start, which must agree or be blank.
func (w *writer) overlayTag(n *node, start int) error {
	written := string(w.buffer[start:])
	before, offset := w.ruler.Cut(written, *n.TagOffset)
	under, width := w.ruler.Cut(written[len(before):], w.ruler.Width(n.Tag))
	if offset != *n.TagOffset || width != w.ruler.Width(n.Tag) || under != n.Tag && strings.Trim(under, " ") != "" {
		return fmt.Errorf("%s must have its tag %q or spaces at offset %d; correct the value there", n, n.Tag, *n.TagOffset)
	}
	start += len(before)
	w.buffer = slices.Replace(w.buffer, start, start+len(under), []byte(n.Tag)...)
	return nil
}
