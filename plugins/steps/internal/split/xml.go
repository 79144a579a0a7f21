package split

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

const xmlDeclaration = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"

const pathRemedy = "check path, or use * in it to deliver every element at that level"

// xmlSplitter copies the selected elements token by token, so their text stays as it is.
type xmlSplitter struct {
	*xmlscan.Scanner
	path xmlscan.Path
	w    *parts
	// matched counts the open elements that match the path. deepest is its maximum so far.
	matched, deepest int
	// other is the first element below the deepest match that did not match, for error messages.
	other string
	// unexpected is the first element at the records' level that is neither a record nor ignored.
	// hasText means that there is text at that level. Both may be records that path misses.
	unexpected string
	hasText    bool
	envelope   formats.Envelope
	inherited  []xmlscan.Binding
	// similar is like matched, but disregards the namespaces of named levels.
	similar int
	// ignoredDepth is the level of the open ignored element, or 0.
	ignoredDepth int
	// misplaced reports the first element outside path that is named like a record.
	misplaced error
	// wrongNamespace reports the first element that path misses only because of a namespace.
	wrongNamespace error
	// lost reports the first content beside the records that the envelope does not account for.
	lost error
}

func (p *step) splitXML(in *sdk.StepInput, w *parts) error {
	s, err := xmlscan.NewWithCharset(in.Content, p.charset)
	x := xmlSplitter{Scanner: s, path: p.xmlPath, envelope: formats.Envelope{Ignored: p.ignored}, w: w}
	w.out.SetFormat(formats.UTF8("xml"))
	for err == nil {
		var t *xmlscan.Token
		if t, err = s.Next(); err == nil {
			err = x.handle(t)
		}
		if err == nil {
			err = w.err()
		}
	}
	w.skip(x.envelope.Skipped)
	switch {
	case !errors.Is(err, io.EOF):
		return err
	case w.count > 0:
		return cmp.Or(x.wrongNamespace, x.lost)
	}
	reason := fmt.Sprintf("the document has no %s element at level %d", x.path[x.deepest], x.deepest+1)
	if x.hasText {
		x.other = "text"
	}
	if other := cmp.Or(x.unexpected, x.other); other != "" {
		reason += ", but has " + other + " there"
	}
	if x.unexpected != "" {
		return errors.New(reason + "; " + pathRemedy)
	}
	if x.deepest < len(x.path)-1 || x.hasText {
		return errors.New(reason + "; check path")
	}
	return cmp.Or[error](x.misplaced, x.lost, noRecords(reason))
}

func (x *xmlSplitter) handle(t *xmlscan.Token) error {
	inPart := x.matched == len(x.path)
	if inPart {
		x.w.write(t.Raw)
	} else if x.w.count == 0 && x.matched == len(x.path)-1 {
		x.noteUnmatched(t)
	}
	if !inPart && t.Kind == xmlscan.Start && x.ignoredDepth == 0 {
		x.noteMissedRecord(t.Name)
	}
	switch {
	case t.Kind == xmlscan.End:
		x.matched, x.similar = min(x.matched, x.Depth()), min(x.similar, x.Depth())
		if x.Depth() < x.ignoredDepth {
			x.ignoredDepth = 0
		}
	case inPart || t.Kind != xmlscan.Start || x.Depth() != x.matched+1:
	case x.path[x.matched].Matches(t.Name):
		if x.matched++; x.matched > x.deepest {
			x.deepest, x.other = x.matched, ""
		}
		if x.matched == len(x.path) {
			x.envelope.Record(t.Name)
			x.startPart(t)
		}
	case x.matched == 0:
		return sdk.At(x.Position(), fmt.Errorf("the root element is %s, but path expects %s; check path, or add a when condition to the step", t.Name.MessageType(), x.path[0]))
	case x.matched == x.deepest && x.other == "":
		x.other = t.Name.MessageType()
	}
	if !inPart && x.matched < len(x.path) {
		if err := x.envelope.Token(t); err != nil && x.lost == nil {
			x.lost = sdk.At(x.Position(), fmt.Errorf("%w; otherwise %s", err, pathRemedy))
		}
		if t.Kind == xmlscan.Start && x.Depth() == x.matched {
			x.envelope.ExpectRecordsIn(string(t.Name.Local))
		}
	}
	return nil
}

// noteUnmatched checks a token inside the records' parent. The result matters only if no record follows.
func (x *xmlSplitter) noteUnmatched(t *xmlscan.Token) {
	switch {
	case t.Kind == xmlscan.Text && x.Depth() == x.matched:
		x.hasText = x.hasText || !isBlank(t.AppendText(nil))
	case t.Kind != xmlscan.Start || x.Depth() != x.matched+1 || x.unexpected != "":
	case !x.envelope.Ignored.Has(t.Name):
		x.unexpected = t.Name.MessageType()
	}
}

// noteMissedRecord checks whether an element outside the parts looks like a record.
func (x *xmlSplitter) noteMissedRecord(name xmlscan.Name) {
	depth := x.Depth()
	if depth == x.similar+1 && depth <= len(x.path) && (x.path[depth-1].Matches(name) || x.path[depth-1].HasLocalName(name)) {
		x.similar++
	}
	switch {
	case depth == x.matched+1 && x.path[x.matched].Matches(name):
	case x.envelope.Ignored.Has(name):
		x.ignoredDepth = depth
	case x.similar == len(x.path) && x.wrongNamespace == nil:
		x.wrongNamespace = sdk.At(x.Position(), fmt.Errorf("element %s would be discarded because of a namespace mismatch: path expects %s at level %d; %s",
			name.MessageType(), x.path[x.matched], x.matched+1, pathRemedy))
		x.misplaced = x.wrongNamespace
	case x.misplaced == nil && x.path[len(x.path)-1].HasLocalName(name):
		x.misplaced = sdk.At(x.Position(), fmt.Errorf("path selects nothing, but the document has %s at level %d; %s", name.MessageType(), depth, pathRemedy))
	}
}

var attributeEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", `"`, "&quot;", "\t", "&#9;", "\n", "&#10;", "\r", "&#13;")

// startPart writes a part's start tag. It adds all inherited namespaces, because values such as
// xsi:type="a:Order" can use a prefix too.
func (x *xmlSplitter) startPart(t *xmlscan.Token) {
	x.w.start(sdk.StepPart{
		Position: x.Position(), ContentType: "application/xml",
		Context: map[string]string{"xml.message_type": t.Name.MessageType()},
	}, nil)
	nameEnd := bytes.IndexAny(t.Raw, " \t\r\n/>")
	tag := append(append(x.w.buffer.AvailableBuffer(), xmlDeclaration...), t.Raw[:nameEnd]...)
	x.inherited = x.Inherited(x.inherited[:0])
	for _, b := range x.inherited {
		if tag = append(tag, " xmlns"...); b.Prefix != "" {
			tag = append(append(tag, ':'), b.Prefix...)
		}
		tag = append(append(append(tag, `="`...), attributeEscaper.Replace(b.URI)...), '"')
	}
	x.w.write(tag)
	x.w.write(t.Raw[nameEnd:])
}
