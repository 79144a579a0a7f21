package parts

import (
	"errors"
	"io"
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// Scratch stores decoded content so that it can be read at random. The caller owns the storage.
type Scratch func(io.Reader) (*io.SectionReader, error)

// format is a way of packing files into a part.
type format int

const (
	formatNone format = iota
	formatMail
	formatTNEF
	formatCMS
	formatText // may contain uuencoded files
	formatSealed
)

// format goes by the name as well as the type, since many senders label every file
// application/octet-stream.
func (p Part) format() format {
	extension := strings.ToLower(path.Ext(p.Name))
	switch t := p.MediaType; {
	case p.returned, p.Err != nil:
		return formatNone
	case p.sealed != "", t == "message/partial", t == "application/vnd.ms-outlook", extension == ".msg" && !strings.HasPrefix(t, "text/"):
		return formatSealed
	case t == "message/rfc822", t == "message/global", extension == ".eml":
		return formatMail
	case t == tnefType, t == "application/vnd.ms-tnef", strings.EqualFold(p.Name, "winmail.dat"):
		return formatTNEF
	case t == "application/pkcs7-mime", t == "application/x-pkcs7-mime", extension == ".p7m":
		return formatCMS
	case t == "text/plain":
		return formatText
	}
	return formatNone
}

// IsContainer reports whether the part exists only to wrap other parts.
func (p Part) IsContainer() bool { return p.format() != formatNone && p.format() != formatText }

// Unpack returns the parts inside part i: a forwarded email, a winmail.dat, signed S/MIME data, or
// text with uuencoded files. It returns nil if the part contains no others. An error means that
// the part may contain files that cannot be extracted, unless it wraps an error from the storage.
func (m *Mail) Unpack(i int, scratch Scratch) (*Mail, error) {
	p := m.Parts[i]
	switch p.format() {
	case formatNone:
		return nil, nil
	case formatSealed:
		if p.sealed != "" {
			return nil, errors.New(p.sealed)
		}
		return nil, errors.New("the format (Outlook .msg or message/partial) is not supported")
	case formatText:
		files, err := findUuencoded(m.Open(i))
		if err != nil || len(files) == 0 {
			return nil, err
		}
		content, err := m.decoded(i, scratch)
		if err != nil {
			return nil, err
		}
		return measured(&Mail{Parts: files, at: content})
	}
	content, err := m.decoded(i, scratch)
	if err != nil {
		return nil, err
	}
	switch p.format() {
	case formatTNEF:
		return readTNEF(content)
	case formatCMS:
		return readSigned(p.Name, content, scratch)
	}
	return readInner(content)
}

// decoded returns a part's content for random access. It copies only encoded content.
func (m *Mail) decoded(i int, scratch Scratch) (*io.SectionReader, error) {
	if p := m.Parts[i]; p.encoding == "" {
		return io.NewSectionReader(m.at, p.from, p.to-p.from), nil
	}
	return scratch(m.Open(i))
}

// readInner parses a nested email. A body such as text/xml is data there, not the email's text.
func readInner(content *io.SectionReader) (*Mail, error) {
	inner, err := Read(content, content.Size())
	if err != nil {
		return nil, err
	}
	if len(inner.Header) == 0 && content.Size() > 0 {
		return nil, errors.New("the content is not an email") // for example, encoded without saying so
	}
	if only := &inner.Parts[0]; len(inner.Parts) == 1 {
		only.Prose = only.Prose && isProse(only.MediaType, "multipart/mixed")
	}
	return inner, nil
}

// measured sets the sizes of the parts.
func measured(m *Mail) (*Mail, error) {
	if err := m.measure(); err != nil {
		return nil, err
	}
	return m, nil
}

// UnknownType is the media type of a file whose type is neither declared nor implied by its name.
const UnknownType = "application/octet-stream"

// typesByExtension is fixed because the system's table differs between nodes, and all nodes must
// select the same parts.
var typesByExtension = map[string]string{
	".txt": "text/plain", ".htm": "text/html", ".html": "text/html", ".xml": "text/xml", ".csv": "text/csv", ".ics": "text/calendar",
	".json": "application/json", ".pdf": "application/pdf", ".zip": "application/zip", ".eml": "message/rfc822",
	".png": "image/png", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".gif": "image/gif", ".tif": "image/tiff", ".tiff": "image/tiff",
}

// file returns a part for a file from a container that need not declare types.
func file(name, mediaType string, from, to int64) Part {
	p := Part{Name: plaintext.OneLine(name), Attached: true, from: from, to: to}
	if p.MediaType, _ = parseValue(Text(mediaType)); !strings.Contains(p.MediaType, "/") || p.MediaType == UnknownType {
		p.Guessed = true
		if p.MediaType = typesByExtension[strings.ToLower(path.Ext(p.Name))]; p.MediaType == "" {
			p.MediaType = UnknownType
		}
	}
	p.ContentType = p.MediaType
	return p
}
