package sdk

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	maxKeyBytes   = 1024
	maxErrorBytes = 4096

	hashedKey  = "sha256:"
	escapedKey = "bytes:"
)

// wireKey converts an item's key to valid UTF-8 of at most maxKeyBytes for the protocol and the
// ledger. The mapping is deterministic and keeps distinct keys distinct.
func wireKey(key string) string {
	// A key that looks converted is escaped too, or it could collide with another item's key.
	reservedPrefix := strings.HasPrefix(key, hashedKey) || strings.HasPrefix(key, escapedKey)
	wire := key
	if reservedPrefix || !utf8.ValidString(key) {
		wire = escapedKey + escapeInvalid(strings.ReplaceAll(key, "%", "%25"))
	}
	if len(wire) > maxKeyBytes {
		sum := sha256.Sum256([]byte(key))
		return hashedKey + hex.EncodeToString(sum[:])
	}
	return wire
}

func escapeInvalid(s string) string { return errtext.EscapeInvalid(s) }

// unescape decodes every %XX sequence.
func unescape(s string) string {
	out := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		if s[i] == '%' && i+2 < len(s) {
			if b, err := hex.DecodeString(s[i+1 : i+3]); err == nil {
				out = append(out, b...)
				i += 2
				continue
			}
		}
		out = append(out, s[i])
	}
	return string(out)
}

// wireContext returns the context in valid UTF-8.
func wireContext(context map[string]string) map[string]string {
	if len(context) == 0 {
		return nil
	}
	out := make(map[string]string, len(context))
	for k, v := range context {
		out[escapeInvalid(k)] = escapeInvalid(v)
	}
	return out
}

func wireItem(key string, it Item) *adapterpb.Item {
	var arrived int64
	if !it.Arrived.IsZero() {
		arrived = it.Arrived.UnixNano()
	}
	return &adapterpb.Item{
		Key: key, Record: wireKey(it.Record), Context: wireContext(it.Context), Size: it.Size,
		Kept: it.Kept, Unopened: it.Unopened, Recurring: it.Recurring, Mutable: it.Mutable,
		ArrivedNs: arrived, StableId: it.StableID && arrived > 0, Restored: it.Restored,
		RewoundMs: max(it.Rewound.UnixMilli(), 0),
	}
}

// wireError converts an error for the runtime; nil stays nil.
func wireError(err error) *adapterpb.Error {
	if err == nil {
		return nil
	}
	e := &adapterpb.Error{Text: errorText(err), Code: reasons.CodeOf(err), Refused: IsRefused(err)}
	var marked *kindError
	if errors.As(err, &marked) {
		e.Largest = marked.largest
		e.Unreached = marked.unreached
		e.Throttled = marked.throttled
		e.Interrupted = marked.interrupted
	}
	if checked, ok := errors.AsType[*checkedError](err); ok {
		e.Check = checked.result
	}
	switch kindOf(err) {
	case kindPermanent:
		e.Kind = adapterpb.Error_PERMANENT
	case kindDisconnected:
		e.Kind = adapterpb.Error_DISCONNECTED
	case kindGone:
		e.Kind = adapterpb.Error_GONE
	case kindBusy:
		e.Kind = adapterpb.Error_BUSY
	case kindRetryable:
		e.Kind = adapterpb.Error_RETRYABLE
		e.Unanswered = IsUnanswered(err)
		e.NotSent = IsNotSent(err)
	}
	return e
}

func errorText(err error) string {
	return plaintext.Shorten(escapeInvalid(err.Error()), maxErrorBytes)
}

// sdkMessage converts a protocol message for a sink. g tracks the part that is still being read
// from the source, and is nil if there is none.
func sdkMessage(m *adapterpb.Message, g *growth) (*Message, error) {
	if m.GetId() == "" || len(m.GetParts()) == 0 {
		return nil, Permanent(fmt.Errorf("invalid message %q with %d parts: a message needs an ID and at least one part",
			m.GetId(), len(m.GetParts())))
	}
	out := &Message{
		ID: m.GetId(), Context: m.GetContext(), Redelivered: m.GetRedelivered(), Attempted: m.GetAttempted(),
		Parts: make([]MessagePart, 0, len(m.GetParts())), deliveryID: m.GetDeliveryId(), marker: m.GetStaging().GetMarker(),
		inSequence: m.GetStaging().GetInSequence(), lookup: m.GetLookup(), refusals: int(m.GetRefusals()),
	}
	if out.Context == nil {
		out.Context = map[string]string{}
	}
	for _, p := range m.GetParts() {
		part := MessagePart{
			Name: p.GetName(), ContentType: p.GetContentType(), Size: p.GetSize(), SHA256: p.GetSha256(),
			inline: p.GetInline(), path: p.GetSpooled(), staged: p.GetContent() == nil && p.GetSize() > 0,
		}
		if p.GetFormat() != nil {
			part.format = new(formatFromWire(p.GetFormat()))
		}
		if p.GetGrowing() {
			part.growth = g
		}
		out.Parts = append(out.Parts, part)
	}
	return out, nil
}

func wireArrival(a Arrival) adapterpb.Arrival {
	switch a {
	case Arrived:
		return adapterpb.Arrival_ARRIVAL_ARRIVED
	case Absent:
		return adapterpb.Arrival_ARRIVAL_ABSENT
	case Repeatable:
		return adapterpb.Arrival_ARRIVAL_REPEATABLE
	default:
		return adapterpb.Arrival_ARRIVAL_UNKNOWN
	}
}

// sdkVerdict converts a verdict, and returns 0 for an unknown one.
func sdkVerdict(v adapterpb.Verdict) Verdict {
	switch v {
	case adapterpb.Verdict_VERDICT_DELIVERED:
		return Delivered
	case adapterpb.Verdict_VERDICT_SUSPENDED:
		return Suspended
	case adapterpb.Verdict_VERDICT_RETRY:
		return Retry
	case adapterpb.Verdict_VERDICT_FORMER_KEY:
		return UseFormerKey
	default:
		return 0
	}
}
