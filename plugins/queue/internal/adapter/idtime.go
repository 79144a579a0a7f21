package adapter

import (
	"time"

	"github.com/google/uuid"
)

// idTime returns the time in a UUIDv7, to the millisecond (RFC 9562, section 5.7).
func idTime(id string) (time.Time, bool) {
	u, err := uuid.Parse(id)
	if err != nil || u.Version() != 7 {
		return time.Time{}, false
	}
	var ms int64
	for _, b := range u[:6] {
		ms = ms<<8 | int64(b)
	}
	return time.UnixMilli(ms), true
}
