package sdk

import (
	"errors"
	"fmt"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// SizeKind indicates how reliable an item's Size is. If a protocol does not transmit the content
// length, Size is the only way to detect truncation.
type SizeKind int

const (
	// Listed is the default. Single-part content must be Size bytes long, unless Size is -1 or 0
	// (which may mean unset). Multipart content is not checked, because its parts may have been
	// decoded from the item. A pushed item may be longer than Size.
	Listed SizeKind = iota
	// Exact means that the parts total exactly Size bytes, even if Size is 0.
	Exact
	// Estimated means that Size is a guess or measures something other than the content, such as
	// the raw email whose parts are delivered. The SDK does not check it, so the source's reader
	// must return an error if the content is truncated.
	Estimated
)

// compare returns an error if the size of the content differs from the item's. The error is
// retryable, because the item may still be growing.
func (r readRequest) compare(parts []*adapterpb.Part) error {
	var got int64
	for _, p := range parts {
		got += p.GetSize()
	}
	sizeKnown := r.size >= 0 && r.sizeIs != Estimated
	if !sizeKnown || got == r.size {
		return nil
	}
	if r.sizeIs != Exact {
		switch {
		case r.size == 0:
			return nil // the adapter may not have set Size
		case len(parts) > 1:
			return nil // decoded parts need not add up to the item's size
		case r.pushed && got > r.size:
			return nil // a pushed item's Size is only a minimum
		}
	}
	return fmt.Errorf("read %d bytes, but the source listed %d: the transfer was truncated or the item changed", got, r.size)
}

// errContentTooLarge is the error for content that exceeds the permitted size.
var errContentTooLarge = errors.New("content is larger than expected")

// tooLargeError returns the error for content that is longer than read bytes.
func (s *spooler) tooLargeError(read int64) error {
	if s.expected < 0 {
		return fmt.Errorf("%w: read more than %d bytes, and the source listed no size", errContentTooLarge, read)
	}
	return fmt.Errorf("%w: read more than %d bytes, but the source listed %d", errContentTooLarge, read, s.expected)
}
