// Package answers collects and limits the address and the answer that an adapter reports for a delivery.
package answers

import (
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// MaxBytes is the maximum length of an address or an answer.
const MaxBytes = 512

// ellipsis also lets package mask recognize the start of a secret that was cut off.
// Limit cuts valid UTF-8 off at MaxBytes.
func Limit(text string) string { return plaintext.Shorten(text, MaxBytes) }
