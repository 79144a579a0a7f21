package objects

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// inferFor is how long a marker counts. Uploads can expire after a day; the rest allows for clock skew.
	inferFor = 12 * time.Hour
	// freshFor is how long a staged message keeps its name locked. Another process may publish it.
	freshFor = 30 * time.Second
	// After a server error, an upload is completed again at delays that double between these limits.
	minCompleteDelay = 250 * time.Millisecond
	maxCompleteDelay = time.Second
)

// receipt identifies a staged message. The ledger stores it, so the format must stay readable.
type receipt struct {
	Upload
	Delivery string `json:"delivery"`
	Parts    int    `json:"parts,omitempty"`
	Replaces string `json:"replaces,omitempty"`
	// Marker is the upload ID of the message's own marker, or nil if it uses that of its batch.
	Marker *string `json:"marker,omitempty"`
	// Inferable means that no other write or delete is expected to discard the upload.
	Inferable bool `json:"inferable,omitempty"`
	// Skipped means that there is no upload, because the key has this message or a newer one.
	Skipped bool `json:"skipped,omitempty"`

	// answer is how the server identified the message's object in this call, or "".
	answer string
}

func parseReceipt(text string) (*receipt, error) {
	r := &receipt{}
	if err := json.Unmarshal([]byte(text), r); err != nil || r.Key == "" || r.Delivery == "" {
		return nil, sdk.Permanent(fmt.Errorf("receipt %.80q is from another adapter", text))
	}
	return r, nil
}

// freshUpload is a message that this process has just staged, and can publish without any check.
type freshUpload struct {
	receipt string
	parts   []string
	unlock  func()
	expiry  *time.Timer
}

// takeFresh forgets a delivery's upload. The caller must unlock the result, which may be empty.
func (k *sink) takeFresh(delivery string) *freshUpload {
	value, ok := k.fresh.LoadAndDelete(delivery)
	if !ok {
		return &freshUpload{unlock: func() {}}
	}
	fresh := value.(*freshUpload)
	fresh.expiry.Stop()
	return fresh
}

func (k *sink) Stages() bool { return true }

func (k *sink) Stage(ctx context.Context, m *sdk.Message) (string, error) {
	r, w, unlock, err := k.prepare(ctx, m)
	if err != nil {
		return "", k.explain(outage(err))
	}
	fresh := &freshUpload{unlock: unlock}
	if r.Skipped {
		err = k.drain(ctx, m)
	} else {
		fresh.parts, err = k.upload(ctx, r, w, m)
	}
	if err != nil {
		unlock()
		return "", k.explain(outage(err))
	}
	text, _ := json.Marshal(r) // cannot fail for these types
	fresh.receipt = string(text)
	fresh.expiry = time.AfterFunc(freshFor, func() { k.takeFresh(r.Delivery).unlock() })
	k.fresh.Store(r.Delivery, fresh)
	return fresh.receipt, nil
}

// drain reads a streamed message that needs no upload, as [sdk.StreamingSink] requires.
func (k *sink) drain(ctx context.Context, m *sdk.Message) error {
	if !m.Body().Growing() {
		return nil
	}
	return k.eachPart(ctx, m.Body(), func(context.Context, int, []byte) error { return nil })
}

// state is what the server shows about a receipt.
type state int

const (
	lost      state = iota // removed, or published without evidence
	pending                // can be completed
	published              // the object is there
	consumed               // only the marker is there
	hidden                 // no object is there, and the port may not list uploads; comes with that error
)

// inspect returns the state of a receipt, and the parts of a pending one. batch may be empty. The order
// of the requests matters: the upload disappears after the object appears, and after a withdrawn marker.
func (k *sink) inspect(ctx context.Context, r *receipt, batch string) (_ state, parts []string, err error) {
	if r.Skipped {
		return published, nil, nil
	}
	defer func() {
		if err != nil {
			err = k.explain(outage(fmt.Errorf("check the upload of %s: %w", r.Key, err)))
		}
	}()
	parts, partsErr := k.store.Parts(ctx, r.Upload)
	if ignoreMissing(partsErr) != nil && !isDenied(partsErr) {
		return lost, nil, partsErr
	}
	o, err := k.store.Stat(ctx, r.Key)
	free := isMissing(err)
	switch {
	case err != nil && !free:
		return lost, nil, err
	case o.Metadata[deliveryKey] == r.Delivery:
		r.answer = answerOf(o.ETag, "")
		return published, nil, nil
	case isDenied(partsErr):
		return hidden, nil, partsErr
	}
	switch marked, err := k.isMarked(ctx, r, batch); {
	case isDenied(err):
		return hidden, nil, err
	case err != nil:
		return lost, nil, err
	case len(parts) == r.Parts && (marked || r.Marker == nil):
		return pending, parts, nil
	case len(parts) == 0 && marked && free && r.Inferable && time.Since(r.Started).Abs() < inferFor:
		return consumed, nil, nil
	}
	return lost, nil, nil
}

func (k *sink) Publish(ctx context.Context, m *sdk.Message, text string, repeated bool) (result sdk.Publication, err error) {
	r, err := parseReceipt(text)
	if err != nil {
		return result, err
	}
	fresh := k.takeFresh(r.Delivery)
	defer fresh.unlock()
	found, parts := pending, fresh.parts
	if repeated || r.Skipped || fresh.receipt != text {
		found, parts, err = k.inspect(ctx, r, m.Marker())
	}
	if err == nil && found == pending {
		found, err = k.complete(ctx, r, m, parts)
		if isServerError(err) && !sdk.IsDisconnected(err) {
			found, err = k.completeAgain(ctx, r, m, err)
		}
	}
	if err != nil && found != hidden { // waiting would not reveal a hidden upload
		return result, err
	}
	if found == published || found == consumed && repeated {
		k.report(r, m)
		return sdk.Publication{Arrival: sdk.Arrived, Inferred: found == consumed}, nil
	}
	if r.Marker != nil { // beside a batch's marker, an aborted upload would look published
		if err := k.discard(ctx, r); err != nil && !isDenied(err) {
			return result, k.explain(outage(err))
		}
	}
	gone := found == lost || found == consumed
	removedByOthers := gone && !repeated
	if removedByOthers && k.ownsName(m) {
		return result, sdk.Permanent(fmt.Errorf("the upload of %s was removed before it was completed; make cleanup jobs skip recent uploads, and resume the message", r.Key))
	}
	if !repeated && fresh.receipt == text && !k.ownsName(m) {
		// Unknown would use up an attempt now. At the start of the next one, it costs nothing.
		return result, sdk.Busy(fmt.Errorf("write %s: %w", r.Key, ErrConflict))
	}
	if !repeated || found == pending {
		k.unsent.Add(r.Delivery, time.Now()) // the runtime probes next, and then stages the message again
	}
	return sdk.Publication{Arrival: sdk.Unknown}, nil
}

// complete publishes an upload. If the server refuses because the key or the upload has changed, it
// returns the new state.
func (k *sink) complete(ctx context.Context, r *receipt, m *sdk.Message, parts []string) (state, error) {
	w, err := k.describe(r, m)
	if err != nil {
		return lost, err
	}
	if latest, _ := k.latest.Peek(r.Key); r.Replaces != "" && latest > m.ID {
		return pending, nil // the newer message may have the ETag that this one replaces
	}
	refusal := k.store.Complete(ctx, r.Upload, w, parts)
	if refusal == nil {
		return published, nil
	}
	if !errors.Is(refusal, ErrConflict) && !isMissing(refusal) {
		return lost, k.explain(fmt.Errorf("complete the upload of %s: %w", r.Key, refusal))
	}
	r.Inferable = r.Inferable && errors.Is(refusal, errNoUpload) // a conflict itself may end the upload
	found, _, err := k.inspect(ctx, r, m.Marker())
	return found, err
}

// completeAgain repeats a completion that failed with a server error, as long as the server shows the
// upload as pending. The failed request may have taken effect, so every outcome but success returns
// cause: any other result could tell the runtime that the message has not arrived.
func (k *sink) completeAgain(ctx context.Context, r *receipt, m *sdk.Message, cause error) (state, error) {
	for wait := minCompleteDelay; wait <= maxCompleteDelay && pause.For(ctx, wait); wait *= 2 {
		found, parts, err := k.inspect(ctx, r, m.Marker())
		if found == pending {
			found, err = k.complete(ctx, r, m, parts)
		}
		if found == published {
			return published, nil
		}
		if !isServerError(err) {
			break
		}
	}
	return lost, sdk.Interrupted(cause)
}

func (k *sink) Abort(ctx context.Context, text string) (sdk.Arrival, error) {
	r, err := parseReceipt(text)
	if err != nil {
		return sdk.Unknown, err
	}
	defer k.takeFresh(r.Delivery).unlock()
	before, _, err := k.inspect(ctx, r, "")
	if err != nil {
		return sdk.Unknown, err
	}
	if before == published || before == consumed {
		k.logLeftover(r.Key, k.unmark(ctx, r))
		return sdk.Arrived, nil
	}
	if err := k.discard(ctx, r); err != nil || before == lost {
		return sdk.Unknown, k.explain(outage(err))
	}
	// S3 also confirms the abort of an upload that a late request has just completed.
	switch o, err := k.store.Stat(ctx, r.Key); {
	case ignoreMissing(err) != nil:
		return sdk.Unknown, k.explain(outage(fmt.Errorf("check %s: %w", r.Key, err)))
	case o.Metadata[deliveryKey] == r.Delivery:
		return sdk.Arrived, nil
	}
	return sdk.Absent, nil
}

func (k *sink) Release(ctx context.Context, text string) error {
	r, err := parseReceipt(text)
	if err != nil {
		return err
	}
	return releaseError(k.unmark(ctx, r))
}

// releaseError keeps the runtime from retrying a denied cleanup, which would delay every message.
func releaseError(err error) error {
	if isDenied(err) {
		return sdk.Permanent(err)
	}
	return outage(err)
}
