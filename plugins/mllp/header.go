package main

import (
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/plugins/internal/hl7"
)

const (
	contentType = hl7.ContentType
	// maxHeaderBytes limits the MSH segment, and maxValueBytes a property taken from it.
	maxHeaderBytes = hl7.MaxHeaderBytes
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

// header adds the rules for acknowledgments to an MSH segment.
type header hl7.Header

// defaultHeader stands in for the header of a message that has none.
var defaultHeader = header{mshSeparator: "|", mshEncoding: `^~\&`, mshProcessingID: "P", mshVersion: "2.5"}

func parseHeader(message []byte) (header, error) {
	h, err := hl7.ParseHeader(message)
	return header(h), err
}

func (h header) field(n int) string { return hl7.Header(h).Field(n) }

func (h header) component(field, n int) string { return hl7.Header(h).Component(field, n) }

// Properties that do not come from the MSH segment.
const (
	propRemoteAddress = "mllp.remote_address"
	propClient        = "mllp.client"
	propACKCode       = "mllp.ack_code"
)

func contextNames() []string {
	return append([]string{propRemoteAddress, propClient, propACKCode}, hl7.PropertyNames("mllp.")...)
}

func (h header) properties() map[string]string { return hl7.Header(h).Properties("mllp.", printable) }

// printable converts a peer's text to one short line of valid UTF-8.
func printable(text string) string {
	return plaintext.OneLine(text[:min(len(text), maxValueBytes)])
}
