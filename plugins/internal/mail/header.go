package mail

import (
	"bufio"
	"errors"
	"io"
	"mime"
	netmail "net/mail"
	"strings"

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

// fieldText decodes a field's value to a single line of at most valueMax bytes.
func fieldText(value, charset string) string {
	return plaintext.Cut(parts.TextIn(value, charset), valueMax)
}

// words accepts every character set, because the names that it decodes are not used.
var words = mime.WordDecoder{CharsetReader: func(_ string, r io.Reader) (io.Reader, error) { return r, nil }}

// addresses returns the bare addresses, or the decoded text if it cannot be parsed.
func addresses(value, charset string) string {
	parser := netmail.AddressParser{WordDecoder: &words}
	list, err := parser.ParseList(value[:min(len(value), fieldMax)])
	if err != nil || len(list) == 0 {
		return fieldText(value, charset)
	}
	all := make([]string, len(list))
	for i, a := range list {
		all[i] = a.Address
	}
	return plaintext.Cut(plaintext.OneLine(strings.Join(all, ", ")), valueMax)
}

// properties returns the context properties of an email.
func properties(header parts.Header, charset, uid string) map[string]string {
	props := map[string]string{"mail.uid": uid}
	set := func(name, value string) {
		if value != "" {
			props[name] = value
		}
	}
	set("mail.message_id", fieldText(header.Get("Message-Id"), charset))
	set("mail.subject", fieldText(header.Get("Subject"), charset))
	set("mail.from", addresses(header.Get("From"), charset))
	set("mail.to", addresses(header.Get("To"), charset))
	if date, err := netmail.ParseDate(header.Get("Date")); err == nil {
		set("mail.date", date.UTC().Format(TimeFormat))
	}
	tracecontext.Set(props, fieldText(header.Get("Traceparent"), charset), fieldText(header.Get("Tracestate"), charset))
	n := 0
	for _, f := range header {
		name := "mail.header." + f.Name
		if _, taken := props[name]; taken || n == headersMax {
			continue
		}
		if value := fieldText(f.Value, charset); value != "" {
			props[name] = value
			n++
		}
	}
	return props
}

// identityMax limits the sender and subject in a listing, which holds them for every item.
const identityMax = 200

// identity returns the properties by which an operator recognizes an email.
func identity(header parts.Header, charset string) map[string]string {
	props := map[string]string{}
	if from := addresses(header.Get("From"), charset); from != "" {
		props["mail.from"] = plaintext.Cut(from, identityMax)
	}
	if subject := fieldText(header.Get("Subject"), charset); subject != "" {
		props["mail.subject"] = plaintext.Cut(subject, identityMax)
	}
	return props
}
