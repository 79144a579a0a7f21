package segments

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	messageLevel = 2
	// maxCount is the highest count that GE, UNE and UNZ can hold.
	maxCount = 999_999
)

// Options take precedence over what the messages say.
type Options struct {
	Separators Separators
	Charset    *text.Charset
	Order      Order
	// Controls has a control number for each level, or "".
	Controls [3]string
	// Now is the time for headers that have none.
	Now time.Time
	// Properties may describe how the messages were read; see CharsetsProperty and CompositesProperty.
	Properties map[string]string
}

// Writer writes messages and their envelopes. Consecutive messages with equal headers share one.
type Writer struct {
	// Messages is the number of messages so far.
	Messages int64
	// Charset is the output's character set, once there is a message.
	Charset *text.Charset

	standard *Standard
	options  Options
	target   io.Writer
	out      *text.Writer
	open     [3]envelope
	used     [3]bool // whether the control number in options has been written
}

// envelope is an open interchange, group or message, or else the zero value.
type envelope struct {
	header   string // as written
	first    *Message
	style    Style
	count    int
	contains int             // the level of what is counted
	controls map[string]bool // of what is counted
}

// NewWriter returns a writer. It does not use target before the first message.
func NewWriter(target io.Writer, s *Standard, o Options) *Writer {
	return &Writer{standard: s, options: o, target: target}
}

// Close writes the remaining trailers. There must have been a message.
func (w *Writer) Close() error {
	if err := w.closeFrom(0); err != nil {
		return err
	}
	return w.out.Close()
}

func (w *Writer) write(nodes []node) error {
	w.Messages++
	m, err := w.standard.newMessage(nodes, w.options.Order)
	if err == nil {
		err = w.writeMessage(m)
	}
	return sdk.At(fmt.Sprintf("message %d", w.Messages), err)
}

func (w *Writer) writeMessage(m *Message) error {
	style, err := w.prepare(m)
	if err != nil {
		return err
	}
	for level := range m.Headers {
		if err := w.enter(level, m, style); err != nil {
			return err
		}
	}
	for _, s := range m.Body {
		if err := w.writeSegment(m, s, style); err != nil {
			return err
		}
	}
	w.open[messageLevel].count = len(m.Body) + 2 // with the header and trailer
	return w.closeFrom(messageLevel)
}

func (w *Writer) prepare(m *Message) (Style, error) {
	maps.Copy(m.Separators, w.options.Separators)
	m.composites = w.options.Properties[CompositesProperty]
	for level, control := range w.options.Controls {
		if control != "" && m.Headers[level] != nil {
			m.Headers[level].Set(At(w.standard.Levels[level].Control), control)
		}
	}
	style, err := w.standard.Prepare(m, w.options.Now)
	if err != nil {
		return style, err
	}
	charset, asRead := w.options.Charset, false
	if charset == nil {
		charset, asRead, err = style.Declaration.outputCharset(w.options.Properties[CharsetsProperty])
	}
	switch {
	case err != nil:
		return style, err
	case w.out == nil:
		w.Charset = charset
		w.out = text.NewWriter(w.target, charset, asRead && isWide(charset))
	case charset != w.Charset:
		return style, errors.New("the messages declare different character sets; declare the same in all, or convert them separately")
	}
	return style, m.Separators.check(charset.IsUnicode() && !asRead)
}

// enter opens the message's envelope at a level, unless it is already open.
func (w *Writer) enter(level int, m *Message, style Style) error {
	l := w.standard.Levels[level]
	h := m.Headers[level]
	if h == nil {
		if w.open[level].first == nil {
			return nil
		}
		return w.closeFrom(level)
	}
	if l.RepeatsControl && h.isComposite(l.Control) {
		return fmt.Errorf("the control number %s has components or repetitions; use one value", w.standard.elementName(l.Header, l.Control))
	}
	parent := w.parent(level)
	if level == messageLevel {
		h.Default(At(l.Control), strconv.Itoa(parent.count+1))
	}
	control := fmt.Sprintf("%0*s", l.Digits, h.Value(At(l.Control)))
	h.Set(At(l.Control), control)
	header, err := m.formatHeader(level, style)
	if err != nil || string(header) == w.open[level].header {
		return err
	}
	if err := w.closeFrom(level); err != nil {
		return err
	}
	if err := w.count(parent, level, control); err != nil {
		return err
	}
	w.open[level] = envelope{header: string(header), first: m, style: style, controls: map[string]bool{}}
	return w.emit(h.Tag, header)
}

// parent returns the open envelope around a level, or an empty one.
func (w *Writer) parent(level int) *envelope {
	for i := level - 1; i >= 0; i-- {
		if w.open[i].first != nil {
			return &w.open[i]
		}
	}
	return &envelope{controls: map[string]bool{}}
}

// count adds a group or message to its envelope.
func (w *Writer) count(parent *envelope, level int, control string) error {
	l := w.standard.Levels[level]
	name := w.standard.elementName(l.Header, l.Control)
	switch {
	case w.used[level]:
		return fmt.Errorf("control_numbers has one number for %s, but the input needs a second %s; convert the messages separately, or remove %[1]s from control_numbers", name, l.Header)
	case l.RepeatsControl && parent.controls[control]:
		return fmt.Errorf("the control number %s is %.20q twice in one envelope; give each %s its own", name, control, l.Header)
	case parent.count > 0 && parent.contains != level:
		return fmt.Errorf("only some messages of the interchange have %s; add it to all or none", w.standard.Levels[1].Header)
	case parent.count == maxCount:
		return fmt.Errorf("the envelope has more than %d %s segments; divide the input", maxCount, l.Header)
	}
	w.used[level] = w.options.Controls[level] != ""
	parent.controls[control] = true
	parent.contains = level
	parent.count++
	return nil
}

// closeFrom closes the envelopes at a level and inside it.
func (w *Writer) closeFrom(level int) error {
	for i := messageLevel; i >= level; i-- {
		l := w.standard.Levels[i]
		e := w.open[i]
		w.open[i] = envelope{}
		if e.first == nil || l.Trailer == "" {
			continue
		}
		trailer := &Segment{Tag: l.Trailer}
		trailer.Set(At(1), strconv.Itoa(e.count))
		if l.RepeatsControl {
			trailer.Set(At(2), e.first.Headers[i].Value(At(l.Control)))
		}
		if err := w.writeSegment(e.first, trailer, e.style); err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) writeSegment(m *Message, s *Segment, style Style) error {
	if s.binary != nil {
		return w.writeBinary(m, s, style)
	}
	b, err := m.format(s, style)
	if err != nil {
		return err
	}
	return w.emit(s.Tag, b)
}

func (w *Writer) emit(tag string, segment []byte) error {
	_, err := w.out.Write(segment)
	if missing, ok := errors.AsType[*text.MissingError](err); ok {
		return fmt.Errorf("%s has the character %q, which %s lacks; replace it, or choose another character set in the header or output_encoding", tag, missing.Char, missing.Charset)
	}
	return err
}
