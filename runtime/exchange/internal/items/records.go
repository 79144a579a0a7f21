package items

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/internal/recordid"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// RecordID is a hash of the record that an item is a version of. It is 0 for an item without one.
type RecordID = recordid.ID

// RecordOf returns the record that a candidate's source has named. Adapters that predate Item.record
// identify a file by its path.
func RecordOf(c Candidate) RecordID {
	switch {
	case c.Item.GetRequest().GetFeed() != "": // its lane keeps the order
		return 0
	case c.Kind == Stored: // a copy has the ID in place of the name, which the history lacks
		return recordid.Parse(c.Item.GetRecord())
	case c.Kind != Listed && c.Kind != Pushed && c.Kind != Accepted:
		return 0
	case c.Item.GetRecord() != "":
		return recordid.Of(c.Item.GetRecord())
	case c.Kind == Listed && !c.Item.GetMutable():
		return RecordID(PathHash(c.Item.GetContext()))
	}
	return 0
}

// VersionOf returns the record for a message's history. A request has one even if its sender or its feed
// keeps it in order, because neither does that for a copy.
func VersionOf(c Candidate) RecordID {
	if c.Item.GetRequest() != nil {
		return recordid.Of(c.Item.GetRecord())
	}
	return c.Record
}

// A fate's order key has the item's lane and then its record, because every ledger version stores that field.
const recordSeparator = "\x00r"

// OrderKey returns the order key for an item's fate.
func OrderKey(lane string, record RecordID) string {
	if record == 0 {
		return lane
	}
	return lane + recordSeparator + record.String()
}

// OrderOf returns the lane and the record in a fate's order key.
func OrderOf(f *pb.Fate) (lane string, record RecordID) {
	key := f.GetOrderKey()
	end := strings.LastIndex(key, recordSeparator)
	if end < 0 {
		return key, 0
	}
	record = recordid.Parse(key[end+len(recordSeparator):])
	if record == 0 {
		return key, 0
	}
	return key[:end], record
}

// IsOnlySaved reports whether an item has a fate only because of [Candidate].BeforeTurn. No port has it.
func IsOnlySaved(f *pb.Fate) bool {
	if f.GetState() != pb.Fate_INTENDED || f.GetSuspensions() > 0 {
		return false
	}
	routed := len(f.GetPending())+len(f.GetDelivered()) > 0 || f.GetParts().IsSplit()
	if routed || f.GetCorrection() != nil {
		return false
	}
	_, record := OrderOf(f)
	return record != 0
}

// IsOvertaken reports whether a newer version of a suspended item's record has gone ahead of it.
func IsOvertaken(f *pb.Fate) bool { return f.GetContext()[itemcontext.Overtaken] != "" }
