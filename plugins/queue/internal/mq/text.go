package mq

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// A text body consists of characters, whatever its XML declaration says. Fairlead's content consists of
// bytes, whose readers trust the declaration.

// propOriginalText lets a port restore a text that has passed unchanged. It has the checksum of the
// content, a colon, and the encoding that the text declared, if that was replaced.
const propOriginalText = "queue.original_text"

const encodingName = `[A-Za-z][\w.:-]{0,63}`

var (
	byteOrderMark  = []byte("\uFEFF")
	xmlDeclaration = regexp.MustCompile(`^\x{FEFF}?\s*<\?xml\s+version\s*=\s*["'][\d.]+["']\s+encoding\s*=\s*["'](` + encodingName + `)["']`)
	validEncoding  = regexp.MustCompile(`^` + encodingName + `$`)
)

// TextToBytes makes the XML declaration of a received text agree with its bytes, which are UTF-8.
func (m *Message) TextToBytes() {
	var replaced string
	if match := xmlDeclaration.FindSubmatch(m.Body); match != nil && !readsTheSame(m.Body, string(match[1])) {
		replaced = string(match[1])
		m.Body = withEncoding(m.Body, "UTF-8")
	}
	if replaced != "" || bytes.HasPrefix(m.Body, byteOrderMark) {
		m.Properties = map[string]string{propOriginalText: fmt.Sprintf("%x:%s", sha256.Sum256(m.Body), replaced)}
	}
}

// BytesToText reverses [Message.TextToBytes] for the result of [Message.Fit]. Any other content loses its
// byte order mark, which would become a character.
func (m *Message) BytesToText() {
	if m.origin == nil { // a dead letter has the original text
		return
	}
	delete(m.Headers, headerContext+propOriginalText)
	sum, encoding, ok := strings.Cut(m.origin.Context[propOriginalText], ":")
	switch {
	case !ok || sum != fmt.Sprintf("%x", sha256.Sum256(m.Body)):
		m.Body = bytes.TrimPrefix(m.Body, byteOrderMark)
	case validEncoding.MatchString(encoding):
		m.Body = withEncoding(m.Body, encoding)
	}
}

// readsTheSame reports whether UTF-8 content has the same characters in another encoding.
func readsTheSame(content []byte, encoding string) bool {
	c, err := text.Lookup(encoding)
	if err != nil || c.IsUnicode() || c.IsEBCDIC() {
		return c == text.UTF8
	}
	return utf8.RuneCount(content) == len(content)
}

func withEncoding(content []byte, encoding string) []byte {
	at := xmlDeclaration.FindSubmatchIndex(content)
	if at == nil {
		return content
	}
	return slices.Concat(content[:at[2]], []byte(encoding), content[at[3]:])
}
