package send

import (
	"bytes"
	"errors"
	"io"
	"regexp"

	"github.com/fairlead-io/fairlead/sdk"
)

// This file handles responses that are too large for memory.

const (
	// maxChecked is the size of the largest response that expect and soap can confirm.
	maxChecked = 16 << 30
	// tailBytes is how much of the end of a SOAP response is checked.
	tailBytes = 16 << 10
)

// readRest passes a body of which only the start has been read to the spool and the port's checks.
func (resp *response) readRest(r *request, rest *content, progressed func()) {
	checked := resp.status/100 == 2 && (r.checksBody || r.checksEnd)
	if r.spool == nil && !checked {
		return
	}
	rest.onRead = progressed // only a stalled download times out
	body := io.MultiReader(bytes.NewReader(resp.body), rest)
	if checked {
		resp.large = newLargeBody(r.checksBody)
		body = io.TeeReader(body, resp.large)
	}
	if r.spool != nil {
		var err error
		if resp.spooled, err = r.spool(body); err != nil {
			resp.incomplete = err.Error()
		}
	}
	if checked && resp.large.err == nil {
		_, _ = io.CopyN(io.Discard, body, maxChecked+1-resp.large.size) // rest and resp.large keep their errors
	}
}

// hasWholeBody reports whether reader returns the whole body.
func (resp *response) hasWholeBody() bool {
	return !resp.partial || resp.large != nil && resp.large.file != nil
}

// reader returns as much of the body as was kept.
func (resp *response) reader() io.Reader {
	if b := resp.large; b != nil && b.file != nil {
		return io.NewSectionReader(b.file, 0, b.size)
	}
	return bytes.NewReader(resp.body)
}

// largeBody keeps the end of a body, and optionally all of it in a temporary file.
type largeBody struct {
	file *sdk.Buffer
	size int64
	tail []byte
	err  error
}

func newLargeBody(whole bool) *largeBody {
	b := &largeBody{}
	if whole {
		b.file = &sdk.Buffer{}
	}
	return b
}

// Write implements [io.Writer].
func (b *largeBody) Write(p []byte) (int, error) {
	if b.size += int64(len(p)); b.size > maxChecked {
		b.err = errors.New("it is larger than 16 GiB")
	}
	if b.file != nil && b.err == nil {
		_, b.err = b.file.Write(p)
	}
	if b.err != nil {
		return 0, b.err
	}
	b.tail = append(b.tail, p[max(len(p)-tailBytes, 0):]...)
	b.tail = b.tail[:copy(b.tail, b.tail[max(len(b.tail)-tailBytes, 0):])]
	return len(p), nil
}

func (b *largeBody) close() {
	if b != nil && b.file != nil {
		_ = b.file.Close()
	}
}

var finalFault = regexp.MustCompile(`</(?:[\w.-]+:)?Fault\s*>\s*</(?:[\w.-]+:)?Body\s*>`)

// soapProblem checks the end of a SOAP response. A service that fails while it streams a result
// either stops or appends a fault. Parsing the result would load each of its texts into memory.
func (b *largeBody) soapProblem(contentType string) error {
	tail := bytes.ReplaceAll(b.tail, []byte{0}, nil) // UTF-16
	media, params := parseContentType(contentType)
	switch {
	case finalFault.Match(tail):
		return errors.New("the response ends with a SOAP fault")
	case envelopeEnd.Match(tail), media == "multipart/related" && bytes.Contains(tail, []byte("--"+params["boundary"]+"--")):
		return nil
	}
	return errors.New("the SOAP response is incomplete")
}
