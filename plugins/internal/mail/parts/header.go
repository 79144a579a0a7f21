package parts

import (
	"bytes"
	"fmt"
	"net/textproto"
	"strings"
)

// fieldMax is the maximum number of bytes read per field.
const fieldMax = 16 << 10

// Field is one header field, unfolded but not decoded. Its name is in canonical form.
type Field struct{ Name, Value string }

// Header holds the fields of a header, in order.
type Header []Field

// Get returns the value of the first field with that name, or "".
func (h Header) Get(name string) string {
	for _, f := range h {
		if f.Name == name {
			return f.Value
		}
	}
	return ""
}

// MediaType returns the lower-case content type without its parameters.
func (h Header) MediaType() string {
	mediaType, _ := parseValue(h.Get("Content-Type"))
	return mediaType
}

// Boundary returns the boundary of a multipart, or "".
func (h Header) Boundary() string {
	_, params := parseValue(h.Get("Content-Type"))
	return params["boundary"].text()
}

// FileName returns the decoded file name, or "".
func (h Header) FileName() string {
	_, params := parseValue(h.Get("Content-Type"))
	_, disposition := parseValue(h.Get("Content-Disposition"))
	name := disposition["filename"]
	if name.empty() {
		name = params["name"]
	}
	return name.decode(strings.ToLower(params["charset"].text()))
}

// ParseHeader parses as much of head as is a valid header. It never fails.
func ParseHeader(head []byte) Header {
	header, _, _ := cutHeader(head, true)
	return header
}

// header reads a header and leaves the position at the start of the content.
func (s *scan) header() (Header, error) {
	from := s.pos
	var block []byte
	ended := false
	for s.pos < s.size && len(block) <= HeadMax {
		at := s.pos
		line, begins, err := s.line()
		if err != nil {
			return nil, err
		}
		if ended = begins && len(bytes.TrimRight(line, "\r\n")) == 0; ended {
			break
		}
		if begins && bytes.HasPrefix(line, []byte("--")) {
			s.seek(at) // not a field, so the blank line before a boundary is missing
			break
		}
		block = append(block, line...)
	}
	header, length, junk := cutHeader(block, ended || len(block) > HeadMax)
	if junk != "" {
		s.mail.remark("skipped a malformed header line: %.200q", junk)
	}
	switch {
	case ended && length == len(block):
	case length == len(block) && len(block) > HeadMax:
		return nil, fmt.Errorf("header is larger than %d bytes", HeadMax)
	default:
		if from+int64(length) < s.size {
			s.mail.remark("the blank line between header and content is missing")
		}
		s.seek(from + int64(length))
	}
	return header, nil
}

// cutHeader finds the end of a header when the blank line is missing or misplaced. If the rest
// of the block is not a valid header, the header ends at its last well-known field. Otherwise a
// content line such as "UNB+UNOA:1+..." would be mistaken for a field and lost. junk is the
// first line that was skipped.
func cutHeader(block []byte, ended bool) (header Header, length int, junk string) {
	seen := map[string]bool{}
	last, fields := 0, 0 // end of the last well-known field, and the number of fields up to there
	odd, usual, valid := "", false, false
	for at := 0; at < len(block); {
		line := block[at:]
		if end := bytes.IndexByte(line, '\n'); end >= 0 {
			line = line[:end+1]
		}
		at += len(line)
		text := strings.TrimRight(string(line), "\r\n")
		if at > len(line) && text != "" && (text[0] == ' ' || text[0] == '\t') {
			if valid && len(header[len(header)-1].Value) < fieldMax {
				header[len(header)-1].Value += " " + strings.TrimSpace(text)
			}
			if usual {
				last = at
			}
			continue
		}
		name, value, found := strings.Cut(text, ":")
		name = strings.TrimRight(name, " \t")
		valid = found && isFieldName(name)
		if !valid {
			usual = false
			if odd == "" {
				odd = text
			}
			continue
		}
		name = textproto.CanonicalMIMEHeaderKey(name)
		header = append(header, Field{name, strings.TrimSpace(value)})
		if usual = isWellKnown(name) && (odd == "" || !once[name] || !seen[name]); usual {
			if odd != "" && junk == "" {
				junk = odd
			}
			last, fields, odd = at, len(header), ""
		}
		seen[name] = true
	}
	if ended && odd == "" {
		return header, len(block), junk
	}
	return header[:fields], last, junk
}

func isFieldName(name string) bool {
	if name == "" || len(name) > 128 {
		return false
	}
	for i := range len(name) {
		if name[i] <= ' ' || name[i] > '~' {
			return false
		}
	}
	return true
}

// once lists the fields that appear at most once (RFC 5322, 3.6). A repeat after a malformed
// line belongs to a quoted email.
var once = map[string]bool{
	"Date": true, "From": true, "Sender": true, "Reply-To": true, "To": true, "Cc": true, "Bcc": true, "Subject": true,
	"Message-Id": true, "In-Reply-To": true, "References": true, "Mime-Version": true, "Content-Type": true, "Content-Transfer-Encoding": true,
}

// knownFields lists other well-known fields, and knownPrefixes the prefixes of well-known field
// names.
var (
	knownFields = map[string]bool{
		"Return-Path": true, "Received": true, "Delivered-To": true, "Comments": true, "Keywords": true, "Importance": true,
		"Priority": true, "Sensitivity": true, "Precedence": true, "User-Agent": true, "Organization": true, "Status": true,
		"Lines": true, "Errors-To": true, "Feedback-Id": true, "Autocrypt": true, "Encrypted": true, "Expires": true, "Envelope-To": true,
	}
	knownPrefixes = []string{
		"X-", "Content-", "List-", "Resent-", "Received-", "Arc-", "Dkim-", "Domainkey-", "Authentication-", "Disposition-", "Auto-",
		"Thread-", "Original-", "Return-", "Accept-", "Require-", "Mail-", "Ironport-", "Deferred-", "Delivery-", "Bimi-", "Tls-",
	}
)

// isWellKnown reports whether emails commonly have a field with this name.
func isWellKnown(name string) bool {
	if once[name] || knownFields[name] {
		return true
	}
	for _, family := range knownPrefixes {
		if strings.HasPrefix(name, family) {
			return true
		}
	}
	return false
}

// Charset returns the character set that the header's Content-Type declares, or "".
func (h Header) Charset() string {
	_, params := parseValue(h.Get("Content-Type"))
	return params["charset"].text()
}
