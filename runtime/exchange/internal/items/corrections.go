package items

import (
	"errors"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// CorrectionProperty marks a stored replacement. It has the replacement's own ID, so that a copy of
// the property marks nothing.
const CorrectionProperty = "fairlead.correction"

// PushedProperty marks the fate of a broker's suspended message. A new owner cannot otherwise tell an
// idle broker from a source that has not been listed yet.
const PushedProperty = "fairlead.pushed"

// ErrChangedAtSource refuses to replace an item that its sender may have corrected or withdrawn.
var ErrChangedAtSource = errors.New("the item was changed or removed at its source, so a replacement could duplicate a newer version; check the source, then resume or discard the message")

// IsCorrection reports whether a stored item replaces a suspended message. Unlike other stored items,
// it must not be delivered without a fate, because its original may still be open.
func IsCorrection(item *adapterpb.Item) bool {
	return IsResend(item.GetKey(), item.GetContext()[CorrectionProperty])
}
