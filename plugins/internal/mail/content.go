package mail

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the content property.
const (
	ContentRaw   = "raw"
	ContentParts = "parts"
	ContentBody  = "body"
)

// rawType is the content type of an email that is delivered whole.
const rawType = "message/rfc822"

// Open converts the email in r to a message. It closes r, immediately on failure. An error from
// r, including from Close after EOF, means that the email was not read completely.
//
// With ContentRaw, the email is streamed as the only part. Otherwise it is buffered and parsed.
// ContentParts yields the body and then the other parts in order, and ContentBody yields only
// the body. Parsing depends only on the email's bytes. An email that cannot be parsed is
// delivered whole, with the reason in the context property mail.parse_error.
func (d PartOptions) Open(r io.ReadCloser, content, uid string) (*sdk.Content, error) {
	if content == "" || content == ContentRaw {
		return openRaw(r, uid)
	}
	m, err := storeAll(r, memoryMax)
	if err != nil {
		return nil, err
	}
	taken, err := parts.Read(m.at, m.size)
	if isDiskError(err) {
		return nil, errors.Join(err, m.Close())
	}
	if err != nil {
		out, openErr := openRaw(m, uid)
		if openErr == nil {
			out.Context["mail.parse_error"] = plaintext.Cut(plaintext.OneLine(err.Error()), valueMax)
		}
		return out, openErr
	}
	body, err := d.body(taken.Parts)
	if err == nil && content == ContentBody {
		err = d.checkBodyAlone(taken, body)
	}
	if err != nil {
		about := identity(taken.Header, taken.Charset)
		err = fmt.Errorf("email from %q with subject %q: %w", about["mail.from"], about["mail.subject"], err)
		return nil, errors.Join(sdk.Permanent(err), m.Close())
	}
	out := &sdk.Content{Context: contextOf(taken, uid), Dropped: droppedFrom(taken, content, body), Close: m.Close}
	all := []sdk.Part{d.part(taken, body, out.Context)}
	for i := range taken.Parts {
		if i != body && content != ContentBody {
			all = append(all, d.part(taken, i, out.Context))
		}
	}
	out.Parts = func(yield func(sdk.Part, error) bool) {
		for _, p := range all {
			if !yield(p, nil) {
				return
			}
		}
	}
	return out, nil
}

// checkBodyAlone returns an error if delivering only the body would destroy an attachment.
func (d PartOptions) checkBodyAlone(m *parts.Mail, body int) error {
	for i, p := range m.Parts {
		if i != body && d.wouldLose(p) {
			l := leaf{mail: m, index: i, number: strconv.Itoa(i + 1)}
			return fmt.Errorf("content: body skips part %s, which would be deleted with the email; "+
				"use split instead, or list the attachment in discard_parts, and resume this message", l.label())
		}
	}
	return nil
}

// droppedFrom returns the parts of an email that its message does not contain.
func droppedFrom(m *parts.Mail, content string, body int) (all []sdk.Dropped) {
	for i := range m.Parts {
		if content == ContentBody && i != body {
			l := leaf{mail: m, index: i, number: strconv.Itoa(i + 1)}
			all = append(all, sdk.Dropped{Name: "part " + l.label(), Reason: "content: body"})
		}
	}
	if m.StrayText {
		all = append(all, droppedStrayText)
	}
	return all
}

// openRaw streams an email unchanged.
func openRaw(r io.ReadCloser, uid string) (*sdk.Content, error) {
	br := bufio.NewReaderSize(r, 32<<10)
	head, err := readHead(br)
	if err != nil {
		_ = r.Close() // it would return the same error
		return nil, err
	}
	header := parts.ParseHeader(head)
	whole := sdk.Part{ContentType: rawType, Reader: io.MultiReader(bytes.NewReader(head), br)}
	return &sdk.Content{
		Context: properties(header, header.Charset(), uid),
		Parts:   func(yield func(sdk.Part, error) bool) { yield(whole, nil) },
		Close:   r.Close,
	}, nil
}

// contextOf returns the context of a parsed email.
func contextOf(m *parts.Mail, uid string) map[string]string {
	context := properties(m.Header, m.Charset, uid)
	if len(m.Remarks) > 0 {
		context["mail.remarks"] = plaintext.Cut(plaintext.OneLine(strings.Join(m.Remarks, "; ")), valueMax)
	}
	return context
}

// part returns one part of a message, converted to UTF-8 if necessary. Text that cannot be converted
// keeps its bytes and its content type, with a remark in context.
func (d PartOptions) part(m *parts.Mail, i int, context map[string]string) sdk.Part {
	p := m.Parts[i]
	out := sdk.Part{Name: filename.Shorten(fileName(p.Name), "", nameMax), ContentType: plaintext.Cut(p.ContentType, valueMax), Reader: m.Open(i)}
	if !d.converts(p) {
		return out
	}
	source, known := parts.Labeled(p.Charset)
	_, err := io.Copy(io.Discard, source.NewReader(m.Open(i)))
	if invalid, ok := errors.AsType[*text.InvalidError](err); ok {
		err = errors.New(invalid.Problem) // a mailbox has no encoding setting
	}
	if !known {
		err = fmt.Errorf("unknown character set %.40q", p.Charset)
	}
	if err != nil {
		remarks := fmt.Sprintf("part %d was not converted to UTF-8: %v; %s", i+1, err, context["mail.remarks"])
		context["mail.remarks"] = plaintext.Cut(strings.TrimSuffix(remarks, "; "), valueMax)
		return out
	}
	out.Reader = source.NewReader(m.Open(i))
	out.ContentType = mime.FormatMediaType(p.MediaType, map[string]string{"charset": "utf-8"})
	return out
}

// converts reports whether a part must be converted to UTF-8. XML never is, because that would
// invalidate its encoding declaration.
func (d PartOptions) converts(p parts.Part) bool {
	switch p.Charset {
	case "", "utf-8", "utf8", "us-ascii":
		return false
	}
	return d.TextCharset == CharsetUTF8 && strings.HasPrefix(p.MediaType, "text/") && p.MediaType != "text/xml"
}
