// Package answers collects and limits the address and the answer that an adapter reports for a delivery.
package answers

import "strings"

// MaxBytes is the maximum length of an address or an answer.
const MaxBytes = 512

// ellipsis also lets package mask recognize the start of a secret that was cut off.
const ellipsis = "..."

// Limit cuts valid UTF-8 off at MaxBytes.
func Limit(text string) string {
	if len(text) <= MaxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:MaxBytes-len(ellipsis)], "") + ellipsis
}
