package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	nettextproto "net/textproto"
	"path"
	"slices"
	"strings"
	"time"

	gomail "github.com/emersion/go-message/mail"
	"github.com/emersion/go-message/textproto"
	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/tracecontext"
	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/plugins/internal/mimebase64"
	"github.com/fairlead-io/fairlead/sdk"
)

// email is a message prepared for sending.
type email struct {
	props  sendProperties
	m      *sdk.Message
	from   string
	to     []string // envelope recipients
	header gomail.Header
	text   string
	names  []string // attachment names, by part
	types  []partType
	// measured is the email's exact size, or 0 if not measured.
	measured int64
}

// compose builds everything except the content. Only the trace context differs between attempts.
// Errors are permanent, unless the content cannot be read.
func compose(p sendProperties, m *sdk.Message) (*email, error) {
	made := idTime(m.ID)
	if p.SendAs == asMail && m.Body().ContentType == claimType {
		p.SendAs = asAttachment // a claim check refers to an email but is not one itself
	}
	l := &email{props: p, m: m}
	lists := map[string][]*gomail.Address{}
	for _, field := range []struct {
		name string
		text sdk.Template
	}{{"From", p.From}, {"To", p.To}, {"Cc", p.Cc}, {"Bcc", p.Bcc}} {
		if field.text.String() == "" {
			continue
		}
		text, err := field.text.ExpandText(m, made)
		if err != nil {
			return nil, err
		}
		if lists[field.name], err = parseAddresses(text); err != nil {
			return nil, sdk.Permanent(fmt.Errorf("%s: %w", strings.ToLower(field.name), err))
		}
	}
	l.from = lists["From"][0].Address
	for _, field := range []string{"To", "Cc", "Bcc"} {
		for _, a := range lists[field] {
			if !slices.Contains(l.to, a.Address) {
				l.to = append(l.to, a.Address)
			}
		}
	}
	delete(lists, "Bcc")
	prefix := ""
	if p.SendAs == asMail { // the email has its own header, so add resent fields (RFC 5322, 3.6.6)
		prefix = "Resent-"
	}
	for name, list := range lists {
		l.header.SetAddressList(prefix+name, list)
	}
	_, domain, _ := strings.Cut(l.from, "@")
	l.header.SetMsgIDList(prefix+"Message-Id", []string{m.DeliveryID() + "@" + domain})
	l.header.Set(prefix+"Date", made.UTC().Format(time.RFC1123Z))
	if p.SendAs == asMail {
		return l, nil
	}
	l.addTrace()
	return l, l.describe(made)
}

// addTrace adds the trace context as raw fields, because folding would insert spaces into them.
func (l *email) addTrace() {
	parent, state := tracecontext.Get(l.m.Context)
	if parent != "" {
		l.header.AddRaw([]byte("Traceparent: " + parent + "\r\n"))
	}
	if state != "" {
		l.header.AddRaw([]byte("Tracestate: " + state + "\r\n"))
	}
}

// describe sets the subject, the text, and the names and types of the attachments.
func (l *email) describe(made time.Time) error {
	subject, err := l.expandText(l.props.Subject, made)
	if err != nil {
		return err
	}
	l.header.SetSubject(oneLine(subject))
	l.header.Set("Mime-Version", "1.0")
	if l.text, err = l.expandText(l.props.Text, made); err != nil {
		return err
	}
	for i, part := range l.m.Parts {
		name := part.Name
		if i == 0 && l.props.AttachmentName.String() != "" {
			if name, err = l.props.AttachmentName.Expand(l.m, made); err != nil {
				return err
			}
		}
		name = oneLine(l.nameOr(name, i))
		if len(name) > nameMax {
			l.m.ReportDropped("end of the attachment name "+filename.Shorten(name, "", nameMax), "longer than 255 bytes")
		}
		l.names = append(l.names, filename.Shorten(name, "", nameMax))
		t, err := l.typeOf(i)
		if err != nil {
			return sdk.Disconnected(fmt.Errorf("%w: %w", errContent, err))
		}
		l.types = append(l.types, t)
	}
	return nil
}

// expandText expands the subject or text template. Missing mail.* properties expand to nothing,
// since emails may lack a subject and other fields.
func (l *email) expandText(text sdk.Template, made time.Time) (string, error) {
	m := *l.m
	m.Context = maps.Clone(m.Context)
	for _, name := range text.Properties() {
		if _, has := m.Context[name]; !has && strings.HasPrefix(name, "mail.") {
			m.Context[name] = ""
		}
	}
	return text.ExpandText(&m, made)
}

// nameOr returns an attachment's name: the given name, the name of the original file, or the
// message ID.
func (l *email) nameOr(name string, i int) string {
	if name != "" {
		return name
	}
	extension := ""
	if strings.HasPrefix(strings.ToLower(l.m.Parts[i].ContentType), mailType) {
		extension = ".eml"
	}
	if i > 0 {
		return fmt.Sprintf("part-%d%s", i+1, extension)
	}
	if name := l.m.Context["mail.attachment"]; name != "" {
		return name
	}
	for _, property := range slices.Sorted(maps.Keys(l.m.Context)) {
		if strings.HasSuffix(property, ".name") && l.m.Context[property] != "" {
			return path.Base(l.m.Context[property])
		}
	}
	return l.m.ID + extension
}

func (l *email) boundary() string { return "fairlead-" + l.m.ID }

// claimType is the content type of a claim check, which a port receives in place of an oversized
// message.
const claimType = "application/vnd.fairlead.claim+json"

// idTime returns the timestamp in a message ID, which is a UUIDv7.
func idTime(id string) time.Time {
	u, err := uuid.Parse(id)
	if err != nil || u.Version() != 7 {
		return time.Unix(0, 0)
	}
	return time.Unix(u.Time().UnixTime())
}

func parseAddresses(text string) ([]*gomail.Address, error) {
	list, err := gomail.ParseAddressList(oneLine(text))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%.200q is not a valid address list: %w", text, err)
	case len(list) == 0:
		return nil, errors.New("no address given")
	}
	return list, nil
}

// oneLine replaces control characters, which prevents header injection.
func oneLine(s string) string { return strings.TrimSpace(plaintext.OneLine(s)) }

// measure computes the exact size, unless the content alone exceeds limit. This matters for
// text, which is often much smaller than size estimates.
func (l *email) measure(limit int64) error {
	content := int64(0)
	for _, part := range l.m.Parts {
		content += part.Size
	}
	if content > limit {
		return nil
	}
	var size counter
	if err := l.write(&size); err != nil {
		return err
	}
	l.measured = int64(size)
	return nil
}

// counter counts the bytes written to it.
type counter int64

// Write implements [io.Writer].
func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}

// size returns an upper bound on the email's size.
func (l *email) size() int64 {
	if l.measured > 0 {
		return l.measured
	}
	size := int64(4<<10) + 3*int64(len(l.text))
	for i, part := range l.m.Parts {
		if l.props.SendAs == asMail {
			size += part.Size
			continue
		}
		size += 1<<10 + 3*int64(len(l.names[i]))
		switch {
		case l.isText(i):
			size += 3*part.Size + part.Size/6
		case l.types[i].isMessage():
			size += part.Size
		default:
			size += (part.Size+2)/3*4 + part.Size/mimebase64.LineBytes*2 + 2
		}
	}
	return size
}

// isText reports whether a part is sent as the email's text.
func (l *email) isText(i int) bool { return i == 0 && l.props.SendAs == asText }

// write writes the email. Errors from reading the message's content wrap errContent.
func (l *email) write(w io.Writer) error {
	if l.props.SendAs == asMail {
		var header bytes.Buffer
		if err := textproto.WriteHeader(&header, l.header.Header.Header); err != nil {
			return err
		}
		header.Truncate(header.Len() - 2) // drop the blank line, because the email's own header follows
		if _, err := w.Write(header.Bytes()); err != nil {
			return err
		}
		return copyPart(w, l.m.Body())
	}
	parts := multipart.NewWriter(w)
	if err := parts.SetBoundary(l.boundary()); err != nil {
		return err
	}
	l.header.Set("Content-Type", mime.FormatMediaType("multipart/mixed", map[string]string{"boundary": parts.Boundary()}))
	if err := textproto.WriteHeader(w, l.header.Header.Header); err != nil {
		return err
	}
	if l.text != "" {
		if err := writeText(parts, "text/plain; charset=utf-8", func(w io.Writer) error {
			_, err := io.WriteString(w, l.text)
			return err
		}); err != nil {
			return err
		}
	}
	for i := range l.m.Parts {
		if err := l.writePart(parts, i); err != nil {
			return err
		}
	}
	return parts.Close()
}

func (l *email) writePart(parts *multipart.Writer, i int) error {
	part, t := &l.m.Parts[i], l.types[i]
	if l.isText(i) {
		return writeText(parts, mime.FormatMediaType(t.mediaType, t.params), func(w io.Writer) error { return copyPart(w, part) })
	}
	// Also set the legacy name parameter, in RFC 2047 encoding, for clients that understand
	// nothing else.
	t.params["name"] = mime.QEncoding.Encode("utf-8", l.names[i])
	encoding := "base64"
	if t.isMessage() {
		encoding = "7bit"
	}
	w, err := parts.CreatePart(nettextproto.MIMEHeader{
		"Content-Type":              {foldWords(mime.FormatMediaType(t.mediaType, t.params))},
		"Content-Disposition":       {mime.FormatMediaType("attachment", map[string]string{"filename": l.names[i]})},
		"Content-Transfer-Encoding": {encoding},
	})
	if err != nil {
		return err
	}
	if t.isMessage() {
		return copyPart(w, part)
	}
	r, err := part.Open()
	if err != nil {
		return fmt.Errorf("%w: %w", errContent, err)
	}
	defer r.Close()
	return mimebase64.Copy(w, contentReader{r})
}

func writeText(parts *multipart.Writer, contentType string, write func(io.Writer) error) error {
	w, err := parts.CreatePart(nettextproto.MIMEHeader{
		"Content-Type": {contentType}, "Content-Disposition": {"inline"}, "Content-Transfer-Encoding": {"quoted-printable"},
	})
	if err != nil {
		return err
	}
	encoder := quotedprintable.NewWriter(w)
	if err := write(encoder); err != nil {
		return err
	}
	return encoder.Close()
}

// errContent marks errors from reading the message's content, for which the destination is not
// at fault.
var errContent = errors.New("read message content")

func copyPart(w io.Writer, part *sdk.MessagePart) error {
	r, err := part.Open()
	if err != nil {
		return fmt.Errorf("%w: %w", errContent, err)
	}
	defer r.Close()
	_, err = io.Copy(w, contentReader{r})
	return err
}

type contentReader struct{ r io.Reader }

// Read implements [io.Reader].
func (c contentReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = fmt.Errorf("%w: %w", errContent, err)
	}
	return n, err
}
