package split

import (
	"bufio"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/edi"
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
	r, err := edi.NewReader(in.Content, d)
	if err != nil {
		return err
	}
	r.Trailers = &p.policy
	decoded, err := edi.Decode(io.NewSectionReader(in.Content, 0, in.Content.Size()))
	if err != nil {
		return err
	}
	// Blank out what an earlier extract step found in the first message.
	for _, name := range d.PropertyNames() {
		if in.Context[name] != "" {
			w.out.Set(name, "")
		}
	}
	passEncoding(in, w, p.Format)
	s := &ediSplitter{w: w, dialect: d, reader: r, content: bufio.NewReader(decoded)}
	if p.Acknowledge {
		err = s.splitAndAcknowledge(in, ackOptions(in, p.ControlNumbers))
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

// passEncoding passes on the input's encoding for parts that keep its bytes.
func passEncoding(in *sdk.StepInput, w *parts, format string) {
	if in.Format.Encoding == "" {
		return
	}
	f := sdk.Format{Type: format, Encoding: in.Format.Encoding, Assumed: in.Format.Assumed}
	if c, err := text.Lookup(f.Encoding); err == nil && c.IsUnicode() {
		f.Encoding = text.UTF8.Name()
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
