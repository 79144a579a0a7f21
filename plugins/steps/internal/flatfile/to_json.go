package flatfile

import (
	"io"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// flushBytes is the amount of output that is collected for one write.
const flushBytes = 16 << 10

// ToJSON converts a flat file to one JSON object, on one line without a line ending.
func (l *Layout) ToJSON(target io.Writer, in Input) (sdk.RecordCounts, error) {
	r, err := l.newReader(in)
	if err != nil {
		return sdk.RecordCounts{}, err
	}
	return r.read((&jsonWriter{Layout: l, target: target, blanks: in.Blanks, listed: make([]bool, len(l.nodes))}).handle)
}

type jsonWriter struct {
	*Layout
	target     io.Writer
	blanks     Blanks
	buffer     []byte
	needsComma bool
	// listed is set, by ID, for the lists that the open objects have.
	listed []bool
}

func (w *jsonWriter) handle(e event) (err error) {
	n := e.node
	if n.Name == "" {
		return nil
	}
	switch e.kind {
	case listBegan:
		w.start(n, true)
		w.buffer, w.listed[n.id] = append(w.buffer, '['), true
	case began:
		w.start(n, !n.repeats() && n != w.top)
		w.buffer = append(w.buffer, '{')
	case listEnded:
		w.buffer, w.needsComma = append(w.buffer, ']'), true
	case ended:
		w.addEmptyLists(n)
		w.buffer, w.needsComma = append(w.buffer, '}'), true
	case valued:
		err = w.field(n, e.text)
	}
	if err == nil && (len(w.buffer) >= flushBytes || n == w.top) {
		_, err = w.target.Write(w.buffer)
		w.buffer = w.buffer[:0]
	}
	return err
}

func (w *jsonWriter) start(n *node, withKey bool) {
	if w.needsComma {
		w.buffer, w.needsComma = append(w.buffer, ','), false
	}
	if withKey {
		w.buffer = append(jsonscan.AppendString(w.buffer, n.Name), ':')
	}
}

// addEmptyLists adds the lists of absent, unnamed entries, so that users can always iterate.
func (w *jsonWriter) addEmptyLists(n *node) {
	for _, m := range n.members {
		missing := m.repeats() && !w.listed[m.id]
		for p := m; missing && p != n; p = p.parent {
			missing = p.parent.kind != choice
		}
		if w.listed[m.id] = false; missing {
			w.start(m, true)
			w.buffer, w.needsComma = append(w.buffer, "[]"...), true
		}
	}
}

func (w *jsonWriter) field(n *node, text string) error {
	value, err := w.decode(n, text)
	null := value == "" && !n.isText()
	w.blanks.note(n, item{text: value, null: null})
	if err != nil || w.omits(n, value) {
		return err
	}
	switch w.start(n, !n.repeats()); {
	case null:
		w.buffer = append(w.buffer, "null"...)
	case n.Numeric() || n.Type == "boolean":
		w.buffer = append(w.buffer, value...)
	default:
		w.buffer = jsonscan.AppendString(w.buffer, value)
	}
	w.needsComma = true
	return nil
}

// omits reports whether a value is left out. In a list, that would move the others, and with a
// default, it would change the value.
func (l *Layout) omits(n *node, value string) bool {
	return value == "" && l.file.OmitEmpty && !n.repeats() && n.Default == nil
}
