package tracking

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// erasedText replaces a text that may quote content.
const erasedText = "(erased)"

var (
	// linkProperties survive an erasure. They only relate a message to others.
	linkProperties = []string{
		itemcontext.ParentID, itemcontext.Part, itemcontext.Parts, itemcontext.ItemID, itemcontext.ResponseOf,
		itemcontext.ResponsePort, itemcontext.QueuedAs, apitypes.ReplacesProperty, "fairlead.resend_of",
	}
	// plainKinds have texts with only names, IDs, numbers and receipts.
	plainKinds = []string{
		TakenAgain, Counted, Split, Routed, Sent, Responded, Replied, Resumed, Finished, Resent, ResendStarted,
		apitypes.StepReplaced, apitypes.StepAcknowledged,
	}
	// actorPrefixes start the text of a discard by an operator.
	actorPrefixes = []string{"by ", "corrected by "}
	// outcomePrefixes start the stored texts from which package outcome reads a step without a decision.
	outcomePrefixes = []string{"step ", "not sent:", "the item changed before"}
)

// redact removes the step's properties, and its text if that may quote content. Outcomes and receipts stay
// the same, and a second call changes nothing.
func (e *Entry) redact() {
	maps.DeleteFunc(e.Context, func(name, _ string) bool { return !slices.Contains(linkProperties, name) })
	if e.Kind == Received {
		if e.Context == nil {
			e.Context = map[string]string{}
		}
		e.Context[apitypes.ErasedProperty] = "true"
	}
	startsText := func(prefix string) bool { return strings.HasPrefix(e.Text, prefix) }
	namesActor := e.Kind == Discarded && slices.ContainsFunc(actorPrefixes, startsText)
	if e.Text == "" || namesActor || slices.Contains(plainKinds, e.Kind) {
		return
	}
	kept := ""
	if i := slices.IndexFunc(outcomePrefixes, startsText); i >= 0 {
		kept = strings.TrimSpace(outcomePrefixes[i]) + " "
	}
	e.Text = kept + erasedText
}

// redactFrame returns the frame of an erased message in its redacted form, with its step. Any other frame
// is returned as it is, with a nil step.
func redactFrame(framed []byte, erased map[string]bool) ([]byte, *Entry) {
	payload := framed[frameHeader:]
	if h, err := decodeHead(payload); err != nil || !erased[string(h.message)] {
		return framed, nil
	}
	e, err := decodeEntry(payload)
	if err != nil {
		return framed, nil
	}
	e.redact()
	redacted := appendFrame(nil, &e)
	if bytes.Equal(redacted[frameHeader:], payload) {
		return framed, &e
	}
	addChecksum(redacted)
	return redacted, &e
}

// redactFrames redacts the buffered frames of erased messages.
func redactFrames(frames []byte, erased map[string]bool) []byte {
	if len(erased) == 0 {
		return frames
	}
	out := make([]byte, 0, len(frames))
	for len(frames) > 0 {
		length := frameHeader + int(binary.LittleEndian.Uint32(frames))
		redacted, _ := redactFrame(frames[:length], erased)
		out = append(out, redacted...)
		frames = frames[length:]
	}
	return out
}
