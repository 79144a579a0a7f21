package main

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode"
)

const (
	contentType = "x-application/hl7-v2+er7"
	// maxHeaderBytes limits the MSH segment, and maxValueBytes a property taken from it.
	maxHeaderBytes = 8 << 10
	maxValueBytes  = 200
)

// Field numbers in the MSH segment.
const (
	mshSeparator = iota + 1
	mshEncoding
	mshSendingApplication
	mshSendingFacility
	mshReceivingApplication
	mshReceivingFacility
	_ // time
	_ // security
	mshType
	mshControlID
	mshProcessingID
	mshVersion
	_ // sequence number
	_ // continuation pointer
	mshAcceptACK
	mshApplicationACK
	_ // country
	mshCharset
)

// header holds the fields of an MSH segment by number, with their escape sequences intact.
type header []string

// defaultHeader stands in for the header of a message that has none.
var defaultHeader = header{mshSeparator: "|", mshEncoding: `^~\&`, mshProcessingID: "P", mshVersion: "2.5"}

var byteOrderMark = []byte("\ufeff")

// parseHeader parses the first segment. Its errors quote no content.
func parseHeader(message []byte) (header, error) {
	segment := bytes.TrimPrefix(message, byteOrderMark)
	if end := bytes.IndexAny(segment, "\r\n"); end >= 0 {
		segment = segment[:end]
	}
	switch {
	case bytes.HasPrefix(segment, []byte("FHS")), bytes.HasPrefix(segment, []byte("BHS")):
		return nil, errors.New("HL7 batches are not supported; send one message at a time")
	case !bytes.HasPrefix(segment, []byte("MSH")) || len(segment) < len("MSH|"):
		return nil, errors.New("the content does not start with an MSH segment; it must be HL7 v2 in UTF-8 or a single-byte character set")
	case len(segment) > maxHeaderBytes:
		return nil, fmt.Errorf("the MSH segment is longer than %d bytes; segments must end with a carriage return", maxHeaderBytes)
	}
	separator := string(segment[3:4])
	h := append(header{"MSH", separator}, strings.Split(string(segment[4:]), separator)...)
	if !validSeparators(separator + h[mshEncoding]) {
		return nil, errors.New(`MSH-1 and MSH-2 must be distinct punctuation characters, such as |^~\&`)
	}
	return h, nil
}

// validSeparators excludes letters, digits and spaces, so those never need escaping in an ACK.
func validSeparators(all string) bool {
	for i, r := range all {
		if r <= ' ' || r > '~' || unicode.IsLetter(r) || unicode.IsDigit(r) || strings.IndexRune(all, r) != i {
			return false
		}
	}
	return len(all) >= 2 && len(all) <= 6
}

func (h header) field(n int) string {
	if n < len(h) {
		return h[n]
	}
	return ""
}

// component returns a component of a field, counted from 1.
func (h header) component(field, n int) string {
	if all := strings.Split(h.field(field), h[mshEncoding][:1]); n <= len(all) {
		return all[n-1]
	}
	return ""
}

// Properties that do not come from the MSH segment.
const (
	propRemoteAddress = "mllp.remote_address"
	propClient        = "mllp.client"
	propACKCode       = "mllp.ack_code"
)

// headerProperties omits MSH-8, which may hold a password. Component 0 is the whole field.
var headerProperties = []struct {
	name             string
	field, component int
}{
	{"mllp.sending_application", mshSendingApplication, 0},
	{"mllp.sending_facility", mshSendingFacility, 0},
	{"mllp.receiving_application", mshReceivingApplication, 0},
	{"mllp.receiving_facility", mshReceivingFacility, 0},
	{"mllp.message_type", mshType, 1},
	{"mllp.trigger_event", mshType, 2},
	{"mllp.message_id", mshControlID, 0},
	{"mllp.processing_id", mshProcessingID, 1},
	{"mllp.version", mshVersion, 1},
	{"mllp.charset", mshCharset, 0},
}

func contextNames() []string {
	names := []string{propRemoteAddress, propClient, propACKCode}
	for _, p := range headerProperties {
		names = append(names, p.name)
	}
	return names
}

// properties includes empty fields, so that a route's condition never fails on a missing key.
func (h header) properties() map[string]string {
	properties := map[string]string{}
	for _, p := range headerProperties {
		value := h.field(p.field)
		if p.component > 0 {
			value = h.component(p.field, p.component)
		}
		properties[p.name] = printable(value)
	}
	return properties
}

// printable converts a peer's text to one short line of valid UTF-8.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text[:min(len(text), maxValueBytes)])
}
