// Package searchable defines the fields by which a search finds a message. The history's index, its
// filter and the API's matcher all use it, so they agree.
//
// Values that people choose match in any part. Values that machines generate match only as a whole,
// because an order number would otherwise find timestamps, and bulk commands select by search.
package searchable

import (
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/internal/lib/search"
)

// Fields collects the searchable fields of a message. Its methods ignore empty values.
type Fields []search.Field

func (f *Fields) add(name, value string, kind search.Kind) {
	if value != "" {
		*f = append(*f, search.Field{Name: name, Value: value, Kind: kind})
	}
}

// Identity adds the message's ID, name and key. A message without a name is displayed by its key.
func (f *Fields) Identity(id, name, key string) {
	path, hasVersion := cutVersion(key)
	switch {
	case name == "" || name == key:
		f.add("name", path, search.Text)
	case id != "" && strings.Contains(name, id), strings.Count(name, "-") > 1 && batchID.MatchString(name):
		f.add("name", name, search.Text)
	default: // a UUID in it is the sender's, and may be all that people know
		f.add("name", name, search.Verbatim)
	}
	f.add("id", id, search.Text)
	f.add("key", key, search.Whole)
	if hasVersion {
		f.add("key", path, search.Text)
	}
}

var batchID = regexp.MustCompile(`\d{8}-\d{6}-[a-z0-9]{12}`)

// cutVersion returns the path or stream in a key such as PATH|SIZE|TIME, PATH:SIZE:NANOSECONDS or
// STREAM:SEQUENCE:NANOSECONDS. It returns any other key unchanged.
func cutVersion(key string) (path string, found bool) {
	const nanosecondDigits = 19
	for i := range len(key) {
		if key[i] != ':' && key[i] != '|' {
			continue
		}
		number, at, _ := strings.Cut(key[i+1:], key[i:i+1])
		isTime := isTimestamp(at[:min(len(at), shortestTimestamp)]) || len(at) >= nanosecondDigits && isNumber(at[:nanosecondDigits])
		if isTime && isNumber(strings.TrimPrefix(number, "-")) {
			return key[:i], true
		}
	}
	return key, false
}

// Sender adds the sender and subject of a message whose properties are unknown.
func (f *Fields) Sender(from, subject string) {
	f.add("from", from, search.Text)
	f.add("subject", subject, search.Text)
}

// Delivery adds the message's name at a destination, and the destination's answer.
func (f *Fields) Delivery(written, answer string) {
	f.add("written", written, search.Text)
	f.add("answer", answer, search.Text)
}

// Address adds where a message was sent. A port number matches only with its host, or in the whole address.
func (f *Fields) Address(address string) {
	if !strings.Contains(address, ":") || !portNumber.MatchString(address) {
		f.add("address", address, search.Text)
		return
	}
	f.add("address", portNumber.ReplaceAllString(address, ""), search.Text)
	f.add("address", address, search.Whole)
	f.add("address", hostAndPort.FindString(address), search.Whole)
}

var (
	portNumber  = regexp.MustCompile(`:\d+\b`)
	hostAndPort = regexp.MustCompile(`[^/@\s]+:\d+\b`)
)

// Remark adds a text that is displayed for a message, such as its sender's receipt or why a port did not get it.
// It matches only as a whole, because it may name an operator or another message.
func (f *Fields) Remark(text string) {
	f.add("remark", text, search.Whole)
	if shown := errtext.Readable(text); shown != text {
		f.add("remark", shown, search.Whole)
	}
}

// Checksum adds the SHA-256 of content that was received or sent.
func (f *Fields) Checksum(sha256 string) { f.add("sha256", sha256, search.Whole) }

// Error adds an error, both as stored and as displayed.
func (f *Fields) Error(text string) {
	shown := errtext.Readable(text)
	f.add("error", shown, search.Text)
	if shown != text {
		f.add("error", text, search.Text)
	}
}

// Properties adds properties, in no particular order.
func (f *Fields) Properties(properties map[string]string) {
	for name, value := range properties {
		f.Property(name, value)
	}
}

// Property adds one property. Like all adapters, third-party ones name theirs ADAPTER.NAME.
func (f *Fields) Property(name, value string) {
	namespace, rest, _ := strings.Cut(name, ".")
	header, isHeader := strings.CutPrefix(rest, "header.")
	if isHeader {
		header = strings.ToLower(header)
	}
	switch {
	case slices.Contains(extracted, namespace):
		f.add(name, value, search.Verbatim)
	case rest == "remote_address", isHeader && header == "host":
		f.add(name, withoutPort(value), search.Text)
		f.add(name, value, search.Whole)
	case header == "traceparent":
		f.add(name, traceID(value), search.Whole)
		f.add(name, value, search.Whole)
	case isHeader && header == "content-type":
		mediaType, _, _ := strings.Cut(value, ";") // a boundary is random
		f.add(name, mediaType, search.Text)
		f.add(name, value, search.Whole)
	case generated[rest], generated[name], isHeader && isGeneratedHeader(header), isTimestamp(value), isDigest(value):
		f.add(name, value, search.Whole)
	default:
		f.add(name, value, search.Text)
	}
}

// extracted has the namespaces of the properties that a flow sets, or reads from the content.
var extracted = []string{"custom", "counter", "edi", "hl7", "xml"}

// generated has the machine-made properties, with or without their namespace.
var generated = setOf(`size modified etag date timestamp expires_at time_to_live uid done_file
	sequence group_sequence partition first_offset last_offset records rows count file_count file_number
	part parts position error.position origin.part origin.parts origin.position response_call tracestate
	mail.message_id fairlead.lane fairlead.sealed fairlead.erased (cut)`)

var generatedHeaders = setOf(`content-length content-md5 content-range digest content-digest date expires
	last-modified etag if-match if-none-match if-modified-since tracestate x-amzn-trace-id x-forwarded-port
	received x-received message-id in-reply-to references authentication-results arc-authentication-results arc-seal
	nats-sequence x-death`)

func isGeneratedHeader(name string) bool {
	return generatedHeaders[name] || strings.Contains(name, "signature") || strings.Contains(name, "timestamp")
}

func setOf(words string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.FieldsSeq(words) {
		set[word] = true
	}
	return set
}

func isNumber(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

const shortestTimestamp = len("2006-01-02 15:04")

// isTimestamp reports whether a value is a date with a time, as in RFC 3339 or SQL.
func isTimestamp(value string) bool {
	hasSeparators := len(value) >= shortestTimestamp && value[4] == '-' && value[7] == '-' && value[13] == ':'
	return hasSeparators && strings.Trim(value, "0123456789-+:.TZ ") == ""
}

// isDigest reports whether a value is at least as long as an MD5, and hexadecimal.
func isDigest(value string) bool {
	return len(value) >= 32 && strings.Trim(value, "0123456789abcdefABCDEF") == "" && !isNumber(value)
}

func withoutPort(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// traceID returns the second part of a W3C traceparent.
func traceID(traceparent string) string {
	_, rest, _ := strings.Cut(traceparent, "-")
	id, _, _ := strings.Cut(rest, "-")
	return id
}
