package natsjs

import (
	"fmt"
	"sort"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// Headers that this adapter writes and reads.
const (
	headerID          = "Fairlead-Id"
	headerRedelivered = "Fairlead-Redelivered"
	headerPartName    = "Fairlead-Part-Name"
	headerContext     = "Fairlead-Context-" // followed by the property's name
	headerContentType = "Content-Type"
	headerCorrelation = "Correlation-Id"
)

// maxHeaderBytes is JetStream's limit on the total size of a message's headers.
const maxHeaderBytes = 64<<10 - 1

// Context properties of a received message.
const (
	propMessageID   = "queue.message_id"
	propDestination = "queue.destination"
	propCorrelation = "queue.correlation_id"

	// These prefixes are followed by a name.
	propHeader         = "queue.header."
	propHeaderType     = "queue.header_type."
	propAnnotation     = "queue.annotation."
	propAnnotationType = "queue.annotation_type."
)

// encodeHeaders returns the headers of an outgoing message, except for the Nats- headers. include
// selects the context properties.
func encodeHeaders(m *sdk.Message, include func(name string) bool) nats.Header {
	const fixed = 7 // headers that do not come from the context, including the Nats- headers
	h := make(nats.Header, len(m.Context)+fixed)
	values := make([]string, 0, len(m.Context)+fixed) // saves an allocation per header
	set := func(name, value string) {
		values = append(values, value)
		h[name] = values[len(values)-1 : len(values) : len(values)]
	}
	for name, value := range m.Context {
		if !include(name) && !mq.IsAlwaysSent(name) || mq.IsTraceProperty(name) {
			continue
		}
		set(headerContext+escapeName(name), escapeValue(value))
		if header, ok := strings.CutPrefix(name, propHeader); ok {
			if native := nativeValues(header, value, m.Context[propHeaderType+header]); native != nil {
				h[header] = native
			}
		}
	}
	mq.SetTraceHeaders(m.Context, include, set)
	set(headerID, m.ID)
	if m.Redelivered {
		set(headerRedelivered, "true")
	}
	if v := m.Context[propCorrelation]; v != "" {
		set(headerCorrelation, escapeValue(v))
	}
	if v := m.Body().ContentType; v != "" {
		set(headerContentType, escapeValue(v))
	}
	if v := m.Body().Name; v != "" {
		set(headerPartName, escapeValue(v))
	}
	return h
}

// decodeHeaders returns the context of a received message. Fairlead-Context- headers are
// restored to their original properties, and all others become queue.header.NAME. Headers cannot
// set the queue.* properties that describe this hop, the registry step's results, or fairlead.*
// properties other than the name.
func decodeHeaders(h nats.Header) map[string]string {
	context := make(map[string]string, len(h)+2)
	var forwarded map[string]string
	for _, key := range sortedKeys(h) {
		name, ours := strings.CutPrefix(key, headerContext)
		if !ours {
			putHeader(context, validUTF8(key), h[key])
			continue
		}
		name, value := unescape(validUTF8(name)), unescape(validUTF8(strings.Join(h[key], ", ")))
		switch {
		case mq.RestoreOrigin(context, name, value):
		case strings.HasPrefix(name, "fairlead."), itemcontext.IsRegistryResult(name):
		case !strings.HasPrefix(name, "queue."):
			context[name] = value
		case isForwarded(name, value):
			if forwarded == nil {
				forwarded = map[string]string{}
			}
			forwarded[name] = value
		}
	}
	restoreForwarded(context, forwarded, h)
	if v := textValue(h, headerCorrelation); v != "" {
		context[propCorrelation] = v
	}
	return context
}

func validUTF8(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// textValue returns the value of a header that other programs may also set. The value is
// unescaped only if Fairlead sent the message.
func textValue(h nats.Header, name string) string {
	v := headerValue(h, name)
	if _, ours := h[headerID]; ours {
		return unescape(v)
	}
	return validUTF8(v)
}

// headerValue looks up a header case-insensitively. NATS header names are case-sensitive, but
// clients spell them differently.
func headerValue(h nats.Header, name string) string {
	if v, ok := h[name]; ok && len(v) > 0 {
		return v[0]
	}
	found := ""
	for key := range h {
		// If several names match, choose deterministically.
		if len(key) == len(name) && strings.EqualFold(key, name) && len(h[key]) > 0 && (found == "" || key < found) {
			found = key
		}
	}
	if found == "" {
		return ""
	}
	return h[found][0]
}

func sortedKeys(h nats.Header) []string {
	keys := make([]string, 0, len(h))
	for key := range h {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	return keys
}

// escapeName encodes s as a header name. Every byte other than letters, digits, dots, dashes and
// underscores becomes %XX.
func escapeName(s string) string {
	return escape(s, func(i int) bool {
		c := s[i]
		return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' ||
			c == '.' || c == '-' || c == '_'
	})
}

// escapeValue encodes s as a header value. Printable ASCII other than % is kept. All other bytes
// (CR, LF, UTF-8) become %XX, as do leading and trailing spaces, which the protocol would trim.
func escapeValue(s string) string {
	return escape(s, func(i int) bool {
		if s[i] == ' ' {
			return i > 0 && i < len(s)-1
		}
		return s[i] > ' ' && s[i] < 0x7f && s[i] != '%'
	})
}

func escape(s string, keep func(i int) bool) string {
	plain := 0
	for plain < len(s) && keep(plain) {
		plain++
	}
	if plain == len(s) {
		return s
	}
	var b strings.Builder
	for i := range len(s) {
		if keep(i) {
			b.WriteByte(s[i])
		} else {
			fmt.Fprintf(&b, "%%%02X", s[i])
		}
	}
	return b.String()
}

// unescape reverses escapeName and escapeValue. Headers are untrusted, so it leaves invalid
// escapes unchanged and always returns valid UTF-8.
func unescape(s string) string {
	if !strings.Contains(s, "%") {
		return validUTF8(s)
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '%' && i+2 < len(s) {
			hi, lo := hexDigit(s[i+1]), hexDigit(s[i+2])
			if hi >= 0 && lo >= 0 {
				b.WriteByte(byte(hi<<4 | lo))
				i += 2
				continue
			}
		}
		b.WriteByte(s[i])
	}
	return validUTF8(b.String())
}

func hexDigit(c byte) int {
	switch {
	case '0' <= c && c <= '9':
		return int(c - '0')
	case 'a' <= c && c <= 'f':
		return int(c-'a') + 10
	case 'A' <= c && c <= 'F':
		return int(c-'A') + 10
	}
	return -1
}

// headerBytes returns the encoded size of h, including the first line.
func headerBytes(h nats.Header) int {
	n := len("NATS/1.0\r\n\r\n")
	for key, values := range h {
		for _, v := range values {
			n += len(key) + len(": ") + len(v) + len("\r\n")
		}
	}
	return n
}
