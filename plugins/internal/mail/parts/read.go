// Package parts is a lenient MIME parser that finds the parts of an email as mail clients do.
//
// Much real-world email is not valid MIME: separators and boundaries are missing, file names are
// encoded in many ways, and mailing lists append footers. [Read] repairs unambiguous defects and
// records them in [Mail.Remarks]. On an ambiguous defect it fails, so that the email can be
// delivered raw. It never guesses at the risk of losing content.
//
// The parser records the offset of each part, so parts can be decoded individually and in any
// order, and a large email is never held in memory. Existing libraries cannot do this:
// go-message and mime/multipart stop at the first error, and enmime loads the whole email.
package parts

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/mimebase64"
)

const (
	// depthMax and partsMax limit the nesting depth and the number of parts.
	depthMax = 20
	partsMax = 1000
	// HeadMax is the maximum size of an email's or a part's header.
	HeadMax = 256 << 10
	// remarksMax is the maximum number of remarks per email.
	remarksMax = 10
	// lineMax is how much of a line is examined. No boundary is longer.
	lineMax = 32 << 10
)

// Mail is a parsed email.
type Mail struct {
	Header Header
	// Parts holds the leaf parts in order. There is at least one. An attached email is a single
	// part.
	Parts []Part
	// Charset is the first character set that a part declares.
	Charset string
	// Remarks describes the defects that were tolerated.
	Remarks []string
	// StrayText is set if text after the end of a part was dropped.
	StrayText bool

	at io.ReaderAt
}

// Part is one part of an email.
type Part struct {
	// Name is the file name given by the sender. It may contain anything except control characters.
	Name string
	// ContentType is the full header value. MediaType is the lower-case type without parameters.
	ContentType, MediaType string
	// Charset is the declared character set, if any.
	Charset string
	// Body is set if the Content-Description is "body". Attached is set if the disposition is
	// "attachment".
	Body, Attached bool
	// Shown is set for an inline image that the mail's HTML refers to, and for the signature of a
	// multipart/signed.
	Shown bool
	// Prose is set for text types that mail clients display as the message.
	Prose bool
	// Size is the decoded size in bytes, or an estimate if Err is set.
	Size int64
	// Err is the reason why the email's text or an inline image cannot be decoded.
	Err error
	// StartsAsPDF is set if the content has the signature of a PDF, whatever its declared type.
	StartsAsPDF bool
	// ResourceFork is set for the Macintosh metadata that accompanies a file (RFC 1740).
	ResourceFork bool
	// Guessed is set if the part comes from a container that did not declare its type. Missing is
	// set if the container lacks the content.
	Guessed, Missing bool

	sealed   string // why the files that the part may contain cannot be extracted
	returned bool   // the part belongs to a bounce, so its files are the recipient's own
	imageID  string // the Content-ID of an inline image in a multipart/related
	encoding string
	from, to int64
	// unterminated is set if no boundary follows the part, so it may have been cut off.
	unterminated bool
}

// IsMailText reports whether the part is text that a mail client displays, rather than a file.
func (p Part) IsMailText() bool { return p.Prose && !p.Attached && p.Name == "" }

// Read parses the email in at. An error means that the email is malformed, unless it wraps an
// error from at.
func Read(at io.ReaderAt, size int64) (*Mail, error) {
	m, err := ReadStructure(at, size)
	if err != nil {
		return nil, err
	}
	for _, p := range m.Parts {
		if p.Err != nil {
			return nil, p.Err
		}
	}
	return m, nil
}

// ReadStructure is [Read] for callers that skip parts. They must check [Part.Err] of those they use.
func ReadStructure(at io.ReaderAt, size int64) (*Mail, error) {
	s := &scan{size: size, mail: &Mail{at: at}}
	s.r = bufio.NewReaderSize(nil, lineMax)
	s.seek(0)
	if err := s.run(); err != nil {
		return nil, err
	}
	if len(s.mail.Parts) == 0 {
		return nil, errors.New("multipart without parts")
	}
	if err := s.mail.measure(); err != nil {
		return nil, err
	}
	if err := s.mail.markShownImages(); err != nil {
		return nil, err
	}
	return s.mail, nil
}

const pdfSignature = "%PDF-"

// signature keeps the first bytes that are written to it.
type signature []byte

func (s *signature) Write(p []byte) (int, error) {
	missing := len(pdfSignature) - len(*s)
	*s = append(*s, p[:min(missing, len(p))]...)
	return len(p), nil
}

// measure decodes every part to find its size and any encoding errors.
func (m *Mail) measure() error {
	for i := range m.Parts {
		content := m.Open(i)
		var start signature
		n, err := io.Copy(io.Discard, io.TeeReader(content, &start))
		if p := &m.Parts[i]; err != nil {
			p.Err, n = fmt.Errorf("part %d: %w", i+1, err), p.to-p.from
			if !p.IsMailText() && p.imageID == "" {
				return p.Err
			}
		}
		if d, ok := content.(*mimebase64.Reader); ok && d.Footer != "" {
			m.StrayText = true
			m.remark("dropped text after the end of part %d: %q", i+1, Text(d.Footer))
		}
		m.Parts[i].Size = n
		m.Parts[i].StartsAsPDF = string(start) == pdfSignature
	}
	return nil
}

// Open returns a reader for a part's decoded content. Several readers may be used concurrently.
func (m *Mail) Open(i int) io.Reader {
	p := m.Parts[i]
	return p.decode(io.NewSectionReader(m.at, p.from, p.to-p.from))
}

// remark records a tolerated defect.
func (m *Mail) remark(format string, args ...any) {
	if len(m.Remarks) < remarksMax {
		m.Remarks = append(m.Remarks, fmt.Sprintf(format, args...))
	}
}

// scan reads an email in a single pass, line by line.
type scan struct {
	mail *Mail
	size int64
	r    *bufio.Reader
	pos  int64 // offset of the next byte
	// lineEnd is the length of the last line's terminator. cut is true if that line was only
	// partly read.
	lineEnd int64
	cut     bool
	// open holds the multiparts that enclose pos, outermost first.
	open []*multipart
	// within is true if pos is inside the last of mail.Parts.
	within bool
}

// multipart is an open multipart entity.
type multipart struct {
	boundary  string
	mediaType string
	from      int64
	parts     int // number started so far
	closed    bool
	// text is true if there is text outside the parts, which mail clients do not show. late is
	// true if some of it follows the last part.
	text, late bool
}

// noteText records a line of text outside the parts.
func (m *multipart) noteText() { m.text, m.late = true, m.late || m.closed }

func (s *scan) seek(pos int64) {
	s.pos, s.lineEnd, s.cut = pos, 0, false
	s.r.Reset(io.NewSectionReader(s.mail.at, pos, s.size-pos))
}

// line returns the next line with its terminator, or as much of it as fits. begins is true if
// the data starts a line. At the end of the email, line is empty.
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
		s.lineEnd = -1 // the LF may be in the next chunk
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
			s.open[len(s.open)-1].noteText()
		}
	}
	if s.within && len(s.open) > 0 {
		s.mail.Parts[len(s.mail.Parts)-1].unterminated = true
	}
	s.finish(s.size)
	if n := len(s.open); n > 0 && !s.open[n-1].closed {
		s.mail.remark("the closing boundary is missing")
	}
	return s.leave(0, s.size)
}

// delimiter returns the index of the innermost multipart that line delimits, or -1 if it is not
// a delimiter.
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

// next continues after the delimiter at offset at.
func (s *scan) next(inner int, opens bool, at int64) error {
	if n := len(s.open) - 1; inner < n && !s.open[n].closed {
		s.mail.remark("a nested multipart is ended by the boundary of its parent")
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

// leave closes the multipart at index from and those inside it. A multipart without parts
// becomes a part itself, since it may have been mislabeled.
func (s *scan) leave(from int, at int64) error {
	for i := len(s.open) - 1; i >= from; i-- {
		m := s.open[i]
		s.open = s.open[:i]
		switch {
		case m.parts == 0 && i > 0 && m.text:
			s.mail.remark("a %s has no parts and was read as text", m.mediaType)
			if err := s.add(Part{ContentType: "text/plain", MediaType: "text/plain", from: m.from, to: at}); err != nil {
				return err
			}
		case m.late:
			s.mail.StrayText = true
			s.mail.remark("dropped text after the last part")
		}
	}
	return nil
}

// finish ends the current part.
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

// entity starts the part or multipart that follows a header.
func (s *scan) entity(h Header, usual string) error {
	contentType := h.Get("Content-Type")
	if strings.TrimSpace(contentType) == "" {
		contentType = usual
	}
	mediaType, params := parseValue(contentType)
	if !strings.Contains(mediaType, "/") {
		mediaType = usual // for example, the pre-MIME "text"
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
		Name: name.decode(cmp.Or(charset, s.mail.Charset)), ContentType: Text(contentType), MediaType: mediaType, Charset: charset,
		Body:     strings.EqualFold(strings.TrimSpace(h.Get("Content-Description")), "body"),
		Attached: disposition == "attachment",
		Shown:    parent.mediaType == "multipart/signed" && parent.parts == 2 && signatures[mediaType], // RFC 1847, 2.1
		Prose:    isProse(mediaType, parent.mediaType),
		returned: parent.mediaType == "multipart/report",
		from:     s.pos,
	}
	if parent.mediaType == "multipart/encrypted" && parent.parts == 2 { // RFC 1847, 2.2
		p.sealed = "the content is encrypted"
	}
	if n := len(s.mail.Parts); parent.mediaType == "multipart/appledouble" && parent.parts == 2 && n > 0 {
		pairForks(&s.mail.Parts[n-1], &p)
	}
	if parent.mediaType == "multipart/related" && strings.HasPrefix(mediaType, "image/") && !p.Attached {
		p.imageID = strings.Trim(h.Get("Content-Id"), "<> \t")
	}
	var err error
	if p.encoding, err = transferEncoding(h.Get("Content-Transfer-Encoding")); err != nil {
		return err
	}
	s.mail.Charset = cmp.Or(s.mail.Charset, charset)
	s.within = true
	return s.add(p)
}

// pairForks gives the file name of a multipart/appledouble to the data fork. Senders put it on
// either part, or on both.
func pairForks(resource, data *Part) {
	if resource.MediaType != "application/applefile" {
		return
	}
	if data.Name == "" {
		data.Name = strings.TrimPrefix(resource.Name, "%") // RFC 1740 suggests this prefix
	}
	resource.ResourceFork, data.Attached = true, true
	if data.Name != "" {
		resource.Name = data.Name + ".rsrc"
	}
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
