// Package parts finds the parts of a mail as mail programs do.
//
// Much of what people receive is no proper MIME: separators and boundaries are missing, names
// are written in a dozen ways, lists add footers. [Read] takes what was meant where that is
// clear, and says in [Mail.Remarks] what was odd. Where it is not clear it fails, so that the
// mail can travel as it is: nothing is guessed at the price of content.
//
// It notes where each part lies, so that parts are decoded one by one, in any order, and a
// large mail is never in memory. The libraries do not do that: go-message and Go's own
// mime/multipart end at the first fault, and enmime has the whole mail in memory. Charsets are
// go-message's.
package parts

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
)

const (
	// depthMax and partsMax bound how a mail may be nested.
	depthMax = 20
	partsMax = 1000
	// HeadMax bounds the header of a mail, and of a part.
	HeadMax = 256 << 10
	// remarksMax bounds the remarks on one mail.
	remarksMax = 10
	// lineMax is how much of a line is looked at: no boundary is longer.
	lineMax = 32 << 10
)

// Mail is a mail whose parts are known.
type Mail struct {
	Header Header
	// Parts are those that are not themselves made of parts, in their order, at least one. An
	// attached mail is one part.
	Parts []Part
	// Remarks say what was odd and has been read all the same.
	Remarks []string

	at io.ReaderAt
}

// Part is one part of a mail.
type Part struct {
	// Name is the file's, as the sender wrote it; it may hold anything but control characters.
	Name string
	// ContentType is as in the mail, MediaType the same without parameters, in lower case.
	ContentType, MediaType string
	// Charset of a text, empty if the mail does not say.
	Charset string
	// Body: its Content-Description is "body". Attached: its disposition is "attachment".
	Body, Attached bool
	// Shown is set for an inline image that the mail's HTML refers to, and for the signature of a
	// multipart/signed.
	Shown bool
	// Prose is set for a type of text that mail programs display as the message.
	Prose bool
	// Size is that of the decoded content.
	Size int64

	imageID  string // the Content-ID of an inline image in a multipart/related
	encoding string
	from, to int64
}

// Read finds the parts of the mail that at holds. An error is about the mail, unless it wraps
// one of at.
func Read(at io.ReaderAt, size int64) (*Mail, error) {
	s := &scan{size: size, mail: &Mail{at: at}}
	s.r = bufio.NewReaderSize(nil, lineMax)
	s.seek(0)
	if err := s.run(); err != nil {
		return nil, err
	}
	if len(s.mail.Parts) == 0 {
		return nil, errors.New("multipart without parts")
	}
	for i := range s.mail.Parts {
		content := s.mail.Open(i)
		n, err := io.Copy(io.Discard, content)
		if err != nil {
			return nil, fmt.Errorf("part %d: %w", i+1, err)
		}
		if d, ok := content.(*base64Reader); ok && d.footer != "" {
			s.mail.remark("text after the end of part %d is left out: %q", i+1, d.footer)
		}
		s.mail.Parts[i].Size = n
	}
	if err := s.mail.markShownImages(); err != nil {
		return nil, err
	}
	return s.mail, nil
}

// Open returns a reader of a part's decoded content. Several may be used at the same time.
func (m *Mail) Open(i int) io.Reader {
	p := m.Parts[i]
	return decode(p.encoding, io.NewSectionReader(m.at, p.from, p.to-p.from))
}

// remark notes what was odd.
func (m *Mail) remark(format string, args ...any) {
	if len(m.Remarks) < remarksMax {
		m.Remarks = append(m.Remarks, fmt.Sprintf(format, args...))
	}
}

// scan goes through a mail once, line by line.
type scan struct {
	mail *Mail
	size int64
	r    *bufio.Reader
	pos  int64 // of the next byte
	// lineEnd is how long the end of the latest line is, cut: it was read in part.
	lineEnd int64
	cut     bool
	// open are the multiparts around pos, the outermost first.
	open []*multipart
	// within: pos is in the last of mail.Parts.
	within bool
}

// multipart is one that has begun.
type multipart struct {
	boundary  string
	mediaType string
	from      int64
	parts     int // begun so far
	closed    bool
	// text: there is some outside of its parts, which no mail program shows; late: after them.
	text, late bool
}

// passes notes a line of text outside of the parts.
func (m *multipart) passes() { m.text, m.late = true, m.late || m.closed }

func (s *scan) seek(pos int64) {
	s.pos, s.lineEnd, s.cut = pos, 0, false
	s.r.Reset(io.NewSectionReader(s.mail.at, pos, s.size-pos))
}

// line returns the next line with its end, or what fits of it; begins says that it is a
// line's beginning. At the end of the mail it is empty.
func (s *scan) line() (line []byte, begins bool, err error) {
	begins = !s.cut
	line, err = s.r.ReadSlice('\n')
	s.cut = errors.Is(err, bufio.ErrBufferFull)
	if s.cut || errors.Is(err, io.EOF) {
		err = nil
	}
	s.pos += int64(len(line))
	before := s.lineEnd
	switch {
	case bytes.HasSuffix(line, []byte("\r\n")), len(line) == 1 && !begins && before < 0:
		s.lineEnd = 2
	case bytes.HasSuffix(line, []byte("\n")):
		s.lineEnd = 1
	case bytes.HasSuffix(line, []byte("\r")):
		s.lineEnd = -1 // the rest of it may be in the next piece
	default:
		s.lineEnd = 0
	}
	return line, begins, err
}

func (s *scan) run() error {
	header, err := s.header()
	if err != nil {
		return err
	}
	s.mail.Header = header
	if err := s.entity(header, "text/plain"); err != nil {
		return err
	}
	for s.pos < s.size {
		at, end := s.pos, max(s.lineEnd, 0)
		line, begins, err := s.line()
		if err != nil {
			return err
		}
		if !begins {
			continue
		}
		inner, opens := s.delimiter(line)
		switch {
		case inner >= 0:
			s.finish(at - end)
			if err := s.next(inner, opens, at); err != nil {
				return err
			}
		case !s.within && len(s.open) > 0 && len(bytes.TrimSpace(line)) > 0:
			s.open[len(s.open)-1].passes()
		}
	}
	s.finish(s.size)
	if n := len(s.open); n > 0 && !s.open[n-1].closed {
		s.mail.remark("the closing boundary is missing")
	}
	return s.leave(0, s.size)
}

// delimiter finds the multipart that a line belongs to, the innermost first; -1: it is no
// delimiter.
func (s *scan) delimiter(line []byte) (inner int, opens bool) {
	text, is := strings.CutPrefix(string(bytes.TrimRight(line, " \t\r\n")), "--")
	if !is {
		return -1, false
	}
	for i := len(s.open) - 1; i >= 0; i-- {
		if boundary := s.open[i].boundary; text == boundary || text == boundary+"--" {
			return i, text == boundary
		}
	}
	return -1, false
}

// next goes on after a delimiter, which stood at this place.
func (s *scan) next(inner int, opens bool, at int64) error {
	if n := len(s.open) - 1; inner < n && !s.open[n].closed {
		s.mail.remark("a multipart ends with the boundary of the one around it")
	}
	if err := s.leave(inner+1, at); err != nil {
		return err
	}
	m := s.open[inner]
	if !opens {
		m.closed = true
		return nil
	}
	m.parts++
	header, err := s.header()
	if err != nil {
		return err
	}
	usual := "text/plain"
	if m.mediaType == "multipart/digest" {
		usual = "message/rfc822" // RFC 2046, 5.1.5
	}
	return s.entity(header, usual)
}

// leave ends the multiparts from this one inwards. What has no parts is one part itself: it may
// have been declared a multipart by mistake.
func (s *scan) leave(from int, at int64) error {
	for i := len(s.open) - 1; i >= from; i-- {
		m := s.open[i]
		s.open = s.open[:i]
		switch {
		case m.parts == 0 && i > 0 && m.text:
			s.mail.remark("a %s has no parts, and is one text", m.mediaType)
			if err := s.add(Part{ContentType: "text/plain", MediaType: "text/plain", from: m.from, to: at}); err != nil {
				return err
			}
		case m.late:
			s.mail.remark("text after the last part is left out")
		}
	}
	return nil
}

// finish ends the part that was being passed.
func (s *scan) finish(at int64) {
	if !s.within {
		return
	}
	p := &s.mail.Parts[len(s.mail.Parts)-1]
	p.to = max(at, p.from)
	s.within = false
}

func (s *scan) add(p Part) error {
	if len(s.mail.Parts) == partsMax {
		return fmt.Errorf("more than %d parts", partsMax)
	}
	s.mail.Parts = append(s.mail.Parts, p)
	return nil
}

// entity begins what follows a header: a part, or a multipart.
func (s *scan) entity(h Header, usual string) error {
	contentType := h.Get("Content-Type")
	if strings.TrimSpace(contentType) == "" {
		contentType = usual
	}
	mediaType, params := parseValue(contentType)
	if !strings.Contains(mediaType, "/") {
		mediaType = usual // such as "text", of the time before MIME
	}
	if strings.HasPrefix(mediaType, "multipart/") {
		return s.multipart(mediaType, params["boundary"].text())
	}
	disposition, more := parseValue(h.Get("Content-Disposition"))
	name := more["filename"]
	if name.empty() {
		name = params["name"]
	}
	charset := strings.ToLower(params["charset"].text())
	var parent multipart
	if len(s.open) > 0 {
		parent = *s.open[len(s.open)-1]
	}
	p := Part{
		Name: name.decode(charset), ContentType: Text(contentType), MediaType: mediaType, Charset: charset,
		Body:     strings.EqualFold(strings.TrimSpace(h.Get("Content-Description")), "body"),
		Attached: disposition == "attachment",
		Shown:    parent.mediaType == "multipart/signed" && parent.parts == 2 && signatures[mediaType], // RFC 1847, 2.1
		Prose:    isProse(mediaType, parent.mediaType),
		from:     s.pos,
	}
	if parent.mediaType == "multipart/related" && strings.HasPrefix(mediaType, "image/") && !p.Attached {
		p.imageID = strings.Trim(h.Get("Content-Id"), "<> \t")
	}
	var err error
	if p.encoding, err = transferEncoding(h.Get("Content-Transfer-Encoding")); err != nil {
		return err
	}
	s.within = true
	return s.add(p)
}

// signatures are the types that the signature of a multipart/signed can have.
var signatures = map[string]bool{
	"application/pkcs7-signature": true, "application/x-pkcs7-signature": true, "application/pgp-signature": true,
}

func (s *scan) multipart(mediaType, boundary string) error {
	if len(s.open) == depthMax {
		return fmt.Errorf("parts are nested more than %d deep", depthMax)
	}
	if boundary == "" {
		if boundary = s.guess(); boundary == "" {
			return errors.New("multipart without a boundary")
		}
		s.mail.remark("the boundary is not declared")
	}
	s.open = append(s.open, &multipart{boundary: boundary, mediaType: mediaType, from: s.pos})
	return nil
}

// guess finds an undeclared boundary: the first line that looks like one, before a part's
// header.
func (s *scan) guess() string {
	ahead, _ := s.r.Peek(4 << 10)
	lines := strings.Split(string(ahead), "\n")
	for i, line := range lines[:len(lines)-1] {
		text, is := strings.CutPrefix(strings.TrimRight(line, " \t\r"), "--")
		if is && text != "" && strings.HasPrefix(strings.ToLower(lines[i+1]), "content-") {
			return text
		}
	}
	return ""
}
