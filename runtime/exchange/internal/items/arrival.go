package items

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Arrival returns when an item reached its source, or the zero time if that is unknown. The result
// may be too early, as for a file that was copied with its modification time.
func Arrival(item *adapterpb.Item) time.Time {
	if ns := item.GetArrivedNs(); ns > 0 {
		return time.Unix(0, ns)
	}
	text, _ := itemcontext.Find(item.GetContext(), "modified", "timestamp")
	at, _ := time.Parse(time.RFC3339Nano, text)
	return at
}

// ArrivalID returns a UUIDv7 that depends only on an item's record, key and time of arrival. The IDs
// sort by that time, to the nanosecond. Changing the result would duplicate the messages in a backup.
func ArrivalID(record string, item *adapterpb.Item) string {
	at := Arrival(item)
	sum := sha256.Sum256([]byte(record + "\x00" + item.GetKey()))
	ms := uint64(max(at.UnixMilli(), 0))
	ns := uint64(at.Nanosecond()) % uint64(time.Millisecond) // 20 bits, on both sides of the variant
	hash := binary.BigEndian.Uint64(sum[:]) >> 10
	const version, variant = 7 << 12, 2 << 62
	var id uuid.UUID
	binary.BigEndian.PutUint64(id[:8], ms<<16|version|ns>>8)
	binary.BigEndian.PutUint64(id[8:], variant|(ns&0xff)<<54|hash)
	return id.String()
}

// IDTime returns the time in a message ID.
func IDTime(id string) time.Time {
	parsed, _ := uuid.Parse(id)
	return time.Unix(parsed.Time().UnixTime())
}
