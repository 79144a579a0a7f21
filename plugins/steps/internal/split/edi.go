package split

import (
	"bufio"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/edi"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
	"github.com/fairlead-io/fairlead/sdk"
)

// ediSplitter reads the input twice, in step. Only a message's last segment shows whether it is a bad
// part, and the second reader avoids holding the message in memory until then.
type ediSplitter struct {
	w       *parts
	dialect *edi.Dialect
	reader  *edi.Reader
	content *bufio.Reader
	offset  int64 // in content
}

func (p *step) splitEDI(in *sdk.StepInput, w *parts, d *edi.Dialect) error {
	r, err := edi.NewReader(in.Content, d, p.charset)
	if err != nil {
		return err
	}
	r.Trailers = &p.policy
	decoded, given, err := segments.Decode(io.NewSectionReader(in.Content, 0, in.Content.Size()), p.charset)
	if err != nil {
		return err
	}
	// Blank out what an earlier extract step found in the first message.
	for _, name := range d.PropertyNames() {
		if in.Context[name] != "" {
			w.out.Set(name, "")
		}
	}
	p.passEncoding(in, w, given)
	s := &ediSplitter{w: w, dialect: d, reader: r, content: bufio.NewReader(decoded)}
	if p.Acknowledge {
		err = s.splitAndAcknowledge(in, p.charset, ackOptions(in, p.ControlNumbers))
	} else {
		err = s.split()
	}
	switch {
	case !errors.Is(err, io.EOF):
		return err
	case w.count == 0:
		return noRecords("the interchange has no messages")
	}
	return nil
}

// passEncoding tells later steps the parts' character set, unless their headers determine it. given is
// from [segments.Decode].
func (p *step) passEncoding(in *sdk.StepInput, w *parts, given *text.Charset) {
	if given == nil {
		return
	}
	f := sdk.Format{Type: p.Format, Encoding: given.Name(), Assumed: in.Format.Encoding == "" || in.Format.Assumed}
	if f.Assumed && given != text.UTF8 {
		f.Encoding = p.Encoding // it may be unchecked
	}
	w.out.SetFormat(f)
}

// split returns io.EOF after the last message.
func (s *ediSplitter) split() error {
	for {
		m, err := s.reader.Next()
		if err == nil {
			err = s.writeMessage(m, m.Problem)
		}
		if err != nil {
			return err
		}
	}
}

func (s *ediSplitter) writeMessage(m *edi.Message, problem error) error {
	s.w.start(sdk.StepPart{Position: m.Position, ContentType: s.dialect.ContentType, Context: m.Properties}, problem)
	s.w.write(m.Header)
	if err := s.copyRange(m.Start, m.End); errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	} else if err != nil {
		return err
	}
	s.w.write(m.Trailer)
	return s.w.err()
}

func (s *ediSplitter) copyRange(start, end int64) error {
	if _, err := io.CopyN(io.Discard, s.content, start-s.offset); err != nil {
		return err
	}
	s.offset = end
	_, err := io.CopyN(s.w.buffer, s.content, end-start)
	return err
}
