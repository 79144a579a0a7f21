package kafka

import (
	"encoding/base64"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// In FormatRecords, each record is a line of JSON:
//
//	{"key":"4711","headers":{"region":"north"},"time":"2027-01-05T08:00:00.000Z","offset":17,"value":"{\"qty\": 5}"}
//
// A value that is JSON is a string too, so that it keeps its bytes when a step rewrites the line. A
// successor must build the same lines, so a change to them needs a new format name and layout version.

const (
	// FormatRecords is the format of batches and splits that keeps each record's key and headers.
	FormatRecords = "records"
	// binaryMember is the only member of an object that stands for binary data.
	binaryMember = "$base64"
	// lineOverhead is the approximate size of a line without its key, headers and value.
	lineOverhead = 90
)

// lines returns the message for a group in FormatRecords.
func (p *recordGroup) lines() *mq.Message {
	first := p.records[0]
	m := &mq.Message{Place: placeOf(first), Destination: first.Topic, ContentType: "application/x-ndjson"}
	if p.separator != "" {
		m.Place = placeOfBatch(first.Topic, first.Partition, p.batch)
	}
	size := 0
	for _, r := range p.records {
		size += lineSize(r)
	}
	b := make([]byte, 0, size+size/4)
	var withheld string
	isCredential := func(h kgo.RecordHeader) bool {
		found := mq.IsCredentialHeader(h.Key, string(h.Value))
		if found {
			withheld = h.Key
		}
		return found
	}
	for _, r := range p.records {
		b = appendLine(b, r, slices.DeleteFunc(slices.Clone(r.Headers), isCredential))
	}
	if withheld != "" {
		m.Drop("record headers such as "+validName(withheld), "they are credentials, which cannot be masked in a batch's content")
	}
	m.Body = b
	return m
}

// lineSize returns the size of a record's line before escaping.
func lineSize(r *kgo.Record) int {
	return lineOverhead + len(r.Key) + headerBytes(r.Headers) + len(r.Value)
}

func appendLine(b []byte, r *kgo.Record, headers []kgo.RecordHeader) []byte {
	b = appendBytes(append(b, `{"key":`...), r.Key)
	b = appendHeaders(append(b, `,"headers":{`...), headers)
	b = append(b, `},"time":`...)
	if r.Timestamp.UnixMilli() < 0 { // -1 means none
		b = append(b, "null"...)
	} else {
		b = r.Timestamp.UTC().AppendFormat(b, `"2006-01-02T15:04:05.000Z"`)
	}
	b = strconv.AppendInt(append(b, `,"offset":`...), r.Offset, 10)
	if r.Value == nil {
		b = append(b, `,"tombstone":true`...)
	}
	b = appendBytes(append(b, `,"value":`...), r.Value)
	return append(b, "}\n"...)
}

// appendHeaders appends the members of an object, sorted by name. A repeated header becomes an array.
func appendHeaders(b []byte, headers []kgo.RecordHeader) []byte {
	for i := range headers {
		headers[i].Key = validName(headers[i].Key)
	}
	slices.SortStableFunc(headers, func(x, y kgo.RecordHeader) int { return strings.Compare(x.Key, y.Key) })
	for i, h := range headers {
		first := i == 0 || headers[i-1].Key != h.Key
		last := i == len(headers)-1 || headers[i+1].Key != h.Key
		if i > 0 {
			b = append(b, ',')
		}
		if first {
			b = append(jsonscan.AppendString(b, h.Key), ':')
		}
		if first && !last {
			b = append(b, '[')
		}
		b = appendBytes(b, h.Value)
		if last && !first {
			b = append(b, ']')
		}
	}
	return b
}

func validName(name string) string { return strings.ToValidUTF8(name, "\uFFFD") }

// appendBytes appends a key or a value as null, text or base64.
func appendBytes(b, raw []byte) []byte {
	switch {
	case raw == nil:
		return append(b, "null"...)
	case isText(raw):
		return jsonscan.AppendString(b, string(raw))
	}
	b = append(b, `{"`+binaryMember+`":"`...)
	return append(base64.StdEncoding.AppendEncode(b, raw), `"}`...)
}

// isText excludes the control characters that take six bytes in JSON, so that escaping at most
// doubles the size.
func isText(raw []byte) bool {
	for _, c := range raw {
		if c < ' ' && c != '\t' && c != '\n' && c != '\r' {
			return false
		}
	}
	return utf8.Valid(raw)
}
