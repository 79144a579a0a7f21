package mail

import (
	"bufio"
	"errors"
	"io"
	"mime"
	netmail "net/mail"
	"strings"

	"github.com/emersion/go-message/charset"

	"github.com/fairlead-io/fairlead/internal/contract/tracecontext"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
)

const (
	// Up to headersMax header fields become context properties, each truncated to valueMax bytes.
	headersMax = 64
	valueMax   = 1024
	// fieldMax is the maximum number of bytes decoded per field.
	fieldMax = 16 << 10
)

// readHead reads the header, including the blank line that ends it, up to parts.HeadMax bytes.
// The rest stays in r.
func readHead(r *bufio.Reader) ([]byte, error) {
	var head []byte
	lineStart := true
	for len(head) < parts.HeadMax {
		line, err := r.ReadSlice('\n')
		head = append(head, line...)
		if lineStart && (string(line) == "\r\n" || string(line) == "\n") {
			return head, nil
		}
		switch {
		case errors.Is(err, io.EOF):
			return head, nil // an email may have no body
		case errors.Is(err, bufio.ErrBufferFull):
			lineStart = false
		case err != nil:
			return nil, err
		default:
			lineStart = true
		}
	}
	return head, nil
}

// text decodes a field's value to a single line of at most valueMax bytes.
func text(value string) string { return plaintext.Cut(parts.Text(value), valueMax) }

var words = mime.WordDecoder{CharsetReader: charset.Reader}

// addresses returns the bare addresses, or the decoded text if it cannot be parsed.
func addresses(value string) string {
	parser := netmail.AddressParser{WordDecoder: &words}
	list, err := parser.ParseList(value[:min(len(value), fieldMax)])
	if err != nil || len(list) == 0 {
		return text(value)
	}
	all := make([]string, len(list))
	for i, a := range list {
		all[i] = a.Address
	}
	return plaintext.Cut(plaintext.OneLine(strings.Join(all, ", ")), valueMax)
}

// properties returns the context properties of an email.
func properties(header parts.Header, uid string) map[string]string {
	props := map[string]string{"mail.uid": uid}
	set := func(name, value string) {
		if value != "" {
			props[name] = value
		}
	}
	set("mail.message_id", text(header.Get("Message-Id")))
	set("mail.subject", text(header.Get("Subject")))
	set("mail.from", addresses(header.Get("From")))
	set("mail.to", addresses(header.Get("To")))
	if date, err := netmail.ParseDate(header.Get("Date")); err == nil {
		set("mail.date", date.UTC().Format(TimeFormat))
	}
	tracecontext.Set(props, text(header.Get("Traceparent")), text(header.Get("Tracestate")))
	n := 0
	for _, f := range header {
		name := "mail.header." + f.Name
		if _, taken := props[name]; taken || n == headersMax {
			continue
		}
		if value := text(f.Value); value != "" {
			props[name] = value
			n++
		}
	}
	return props
}

// identityMax limits the sender and subject in a listing, which holds them for every item.
const identityMax = 200

// identity returns the properties by which an operator recognizes an email.
func identity(header parts.Header) map[string]string {
	props := map[string]string{}
	if from := addresses(header.Get("From")); from != "" {
		props["mail.from"] = plaintext.Cut(from, identityMax)
	}
	if subject := text(header.Get("Subject")); subject != "" {
		props["mail.subject"] = plaintext.Cut(subject, identityMax)
	}
	return props
}
