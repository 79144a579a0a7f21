package pipeline

import (
	"crypto/sha256"

	"github.com/google/uuid"
)

// DeliveryID returns the ID of one delivery of a message: a UUIDv7 with the message's time.
// Destinations store the result, so changing it would duplicate messages during an upgrade.
func DeliveryID(message, seed string) string {
	id, _ := uuid.Parse(message)
	// All parts of an item have the same time, so DerivedID's shorter hash could collide.
	sum := sha256.Sum256([]byte(message + " delivery " + seed))
	copy(id[6:], sum[:])
	id[6], id[8] = id[6]&0x0f|0x70, id[8]&0x3f|0x80
	return id.String()
}
