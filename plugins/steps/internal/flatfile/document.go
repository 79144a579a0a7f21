package flatfile

import "fmt"

const (
	// maxListBytes is about the most memory that one list of a document takes. A longer list is
	// read again when it is written, so keys can be in any order in a document of any size.
	maxListBytes = 1 << 20
	// maxDocumentBytes limits the memory for everything else.
	maxDocumentBytes = 64 << 20
	itemBytes        = 48
)

// item is one occurrence of a named node in a JSON or XML document.
type item struct {
	text string
	// null is set for a JSON null or an element with xsi:nil.
	null bool
	// members is indexed by node.index.
	members []list
}

// list holds the occurrences of a node.
type list struct {
	seen  bool
	count int
	// items is nil for a long list, which starts at the token with the number start.
	items []item
	start int64
}

// decoder reads a document from start to end.
type decoder interface {
	// root reads the whole document.
	root(n *node) (item, error)
	// next reads the next occurrence in the current list, or returns false at its end.
	next(n *node) (item, bool, error)
	// skip passes one token.
	skip() error
	progress() *progress
}

// progress is the state that all decoders share.
type progress struct {
	tokens int64
	// held estimates the memory of the items that have been read and kept.
	held int
}

func (p *progress) hold(n *node, text string) (item, error) {
	if p.held += len(text) + itemBytes*(1+len(n.members)); p.held > maxDocumentBytes {
		return item{}, fmt.Errorf("the values around %s exceed the limit of %d MiB; send smaller records", n, maxDocumentBytes>>20)
	}
	return item{text: text, members: make([]list, len(n.members))}, nil
}

func single(it item) list { return list{seen: true, count: 1, items: []item{it}} }

// readList reads occurrences up to the list's end or the limit.
func readList(d decoder, n *node, limit int) (list, error) {
	p := d.progress()
	l, before, long := list{seen: true, start: p.tokens}, p.held, false
	for l.count < limit {
		it, ok, err := d.next(n)
		if err != nil || !ok {
			return l, err
		}
		l.count++
		if long = long || p.held-before > maxListBytes; long {
			l.items, p.held = nil, before
		} else {
			l.items = append(l.items, it)
		}
	}
	return l, nil
}

// document reads long lists again. A node's lists are written in document order, so one more
// decoder for each such node is enough.
type document struct {
	open     func() (decoder, error)
	decoders map[*node]decoder
}

// item returns a list's item. Call it for each index in turn.
func (doc *document) item(n *node, l list, i int) (_ item, err error) {
	if l.items != nil {
		return l.items[i], nil
	}
	d := doc.decoders[n]
	if d == nil {
		if d, err = doc.open(); err != nil {
			return item{}, err
		}
		doc.decoders[n] = d
	}
	p := d.progress()
	for p.held = 0; p.tokens < l.start; {
		if err := d.skip(); err != nil {
			return item{}, err
		}
	}
	it, ok, err := d.next(n)
	if err == nil && !ok {
		err = fmt.Errorf("%s changed while it was being read", n)
	}
	return it, err
}

func errLongValue(n *node) error {
	return fmt.Errorf("%s exceeds the limit of %d MiB; shorten the value", n, maxValueBytes>>20)
}

func errUnknown(n *node, what, name string) error {
	return fmt.Errorf("%s has the %s %.80q, which the layout does not have there; add it to the layout, or correct the document", n, what, name)
}
