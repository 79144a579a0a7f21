package flatfile

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/sdk"
)

// Splitter splits files into the occurrences of one record or group. Safe for concurrent use.
type Splitter struct {
	layout, part *Layout
	encoding     string
	keepName     bool
	// properties holds the names of the properties that each field sets.
	properties map[*node][]string
	// missed holds the nodes that are data, but would be in no part.
	missed map[*node]bool
}

var propertyName = regexp.MustCompile(`^[A-Za-z0-9_]+$`)

// SplitSettings holds the split step's settings.
type SplitSettings struct {
	Path, Encoding string
	Properties     map[string]string
	Ignored        []string
	KeepName       bool
}

// NewSplitter returns a splitter, or an error that names the invalid setting.
func (l *Layout) NewSplitter(settings SplitSettings) (*Splitter, error) {
	if settings.Path == "" {
		return nil, sdk.PropertyErrorf("path", "is required; name the layout's record or group that becomes a part")
	}
	part, err := l.Part(settings.Path)
	if err != nil {
		return nil, sdk.PropertyErrorf("path", "%v", err)
	}
	s := &Splitter{layout: l, part: part, encoding: settings.Encoding, keepName: settings.KeepName, properties: map[*node][]string{}, missed: map[*node]bool{}}
	for _, n := range l.nodes {
		s.missed[n] = n.missedBy(part.top)
	}
	for _, path := range settings.Ignored {
		n, err := l.find(path)
		if err != nil {
			return nil, sdk.PropertyErrorf("ignore_elements", "%v", err)
		}
		maps.DeleteFunc(s.missed, func(m *node, _ bool) bool { return n.contains(m) })
	}
	for _, name := range slices.Sorted(maps.Keys(settings.Properties)) {
		if err := s.addProperty(name, settings.Properties[name]); err != nil {
			return nil, sdk.PropertyErrorf("properties."+name, "%v", err)
		}
	}
	return s, l.CheckReadable()
}

// missedBy reports whether n is data outside the parts, as opposed to a header or trailer.
func (n *node) missedBy(part *node) bool {
	shared := n.commonAncestor(part)
	if shared == n || shared == part || shared.kind != choice && !n.repeatsWithin(shared) {
		return false
	}
	// A list inside a header record belongs to that header.
	return n.counted || n.takesSlot() && shared.withinRecord()
}

// withinRecord reports whether n is a counted node or inside one.
func (n *node) withinRecord() bool { return n != nil && (n.counted || n.parent.withinRecord()) }

func (s *Splitter) addProperty(name, path string) error {
	if !propertyName.MatchString(name) || name == "name" || name == "size" || name == "modified" {
		return fmt.Errorf("%q is reserved, or has characters other than letters, digits and underscores; choose another name", name)
	}
	n, err := s.layout.find(path)
	if err != nil {
		return err
	}
	if top := s.part.top; n.kind != field || n.id > top.id || n.repeatsWithin(n.commonAncestor(top)) {
		return fmt.Errorf("%s is not a single field in a header before %s; for a part's own values, add convert and extract steps", n, top)
	}
	s.properties[n] = append(s.properties[n], "custom."+name)
	return nil
}

// Split writes the parts of a file, and returns their number. A wrong control
// total fails the step, so that no part is sent.
func (s *Splitter) Split(in *sdk.StepInput, out *sdk.StepOutput) (parts int, _ error) {
	l, err := s.layout.For(in.Format)
	if err != nil {
		return 0, err
	}
	if !l.top.contains(s.part.top) {
		return 0, fmt.Errorf("the message holds %s, which does not contain %s; check path", l.top, s.part.top)
	}
	for _, n := range l.nodes[:l.top.id] {
		if s.properties[n] != nil {
			return 0, fmt.Errorf("the message holds %s, which does not contain %s; set that property in the earlier split step", l.top, n)
		}
	}
	input, err := NewInput(in, s.encoding)
	if err != nil || input.Blank() {
		return 0, err
	}
	if err := l.SetSourceEncoding(in, out, s.encoding); err != nil {
		return 0, err
	}
	r, err := l.newReader(input)
	if err != nil {
		return 0, err
	}
	w := &partWriter{Splitter: s, out: out, reader: r, charset: text.UTF8, context: map[string]string{}}
	if s.keepName {
		w.name = in.Name
	}
	if l.file.WidthUnit == "bytes" {
		w.charset = r.charset // the widths hold only in this character set
	}
	out.SetFormat(sdk.Format{Type: s.part.FormatType(), Encoding: w.charset.Name()})
	counts, err := r.read(w.handle)
	if err != nil {
		return 0, err
	}
	read := counts.In + w.pieces
	out.Count(sdk.RecordCounts{In: read, Out: w.records, Skipped: read - w.records})
	return w.parts, nil
}

// partWriter splits one file.
type partWriter struct {
	*Splitter
	out     *sdk.StepOutput
	reader  *reader
	charset *text.Charset
	context map[string]string
	name    string // of every part, or ""

	// target is nil between parts. lead is a delimiter that is not part of the content.
	target *text.Writer
	lead   string

	parts int
	// records counts those in parts, including pieces, which are parts smaller than a record.
	records, pieces int64
}

func (w *partWriter) handle(e event) error {
	n := e.node
	switch starts := e.kind == began || e.kind == valued; {
	case w.target != nil:
		if starts && n.counted {
			w.records++
		}
		return w.copy(e)
	case !starts:
	case n == w.part.top:
		w.start(e)
	case w.missed[n]:
		return fmt.Errorf("%s would be in no part; set path to a group that contains both it and %s", n, w.part.top)
	case e.kind == began:
		w.forget(n)
	case w.properties[n] != nil:
		value, err := w.layout.decode(n, e.text)
		for _, name := range w.properties[n] {
			w.context[name] = strings.Clone(value)
		}
		return err
	}
	return nil
}

// forget clears the values from a node's previous occurrence, because its header may be optional.
func (w *partWriter) forget(n *node) {
	for f, names := range w.properties {
		for _, name := range names {
			if n.contains(f) {
				delete(w.context, name)
			}
		}
	}
}

func (w *partWriter) start(e event) {
	w.parts++
	if e.node.withinRecord() {
		w.records++
	}
	if e.node.parent.withinRecord() {
		w.pieces++
	}
	w.lead = e.text
	w.target = text.NewWriter(w.out.Part(sdk.StepPart{Name: w.name,
		Position:    w.reader.matcher.position.after(w.lead).String(),
		ContentType: "text/plain; charset=" + strings.ToLower(w.charset.Name()),
		Context:     maps.Clone(w.context),
	}), w.charset, false)
}

func (w *partWriter) copy(e event) error {
	if e.raw != "" {
		e.raw, w.lead = strings.TrimPrefix(e.raw, w.lead), ""
	}
	last := e.kind == ended && e.node == w.part.top
	if last && e.node.lacksNewline() {
		rest := w.reader.matcher.window
		e.raw += rest[:newlineLength(rest)]
	}
	if _, err := io.WriteString(w.target, e.raw); err != nil || !last {
		return err
	}
	target := w.target
	w.target = nil
	return target.Close()
}
