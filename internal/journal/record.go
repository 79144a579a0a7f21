package journal

import (
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Slack is how far a record's time may be from that of its ledger entry, or from the clock of another
// node, without a gap's bounds becoming wrong.
const Slack = time.Minute

// Position identifies a ledger entry. A restore or a recovery starts another cluster, which reuses indexes.
type Position struct {
	Cluster string
	Index   uint64
}

// Stored is a record with its place in the journal. Callers must not modify it.
type Stored struct {
	*journalpb.Record
	Position
	raw []byte
}

// At returns the record's time.
func (s Stored) At() time.Time { return time.Unix(0, s.GetAtNs()).UTC() }

// Encode returns records as a ledger command carries them. It masks secrets in the records themselves.
func Encode(records ...*journalpb.Record) (encoded [][]byte) {
	for _, r := range records {
		if d := r.GetDelivery(); d != nil {
			d.Name = printable(d.Name)
		}
		if receipt := r.GetDelivery().GetReceipt(); receipt != nil {
			receipt.Address = printable(receipt.Address)
			receipt.Name = printable(receipt.Name)
			receipt.Answer = printable(receipt.Answer)
		}
		data, _ := r.MarshalVT() // only an event with invalid UTF-8 could fail
		encoded = append(encoded, data)
	}
	return encoded
}

// maxText limits each text that comes from outside Fairlead, in bytes.
const maxText = 1 << 10

func printable(text string) string {
	text = credential.Declared().Text(mask.Data(text))
	return strings.ToValidUTF8(text[:min(len(text), maxText)], "\ufffd")
}

// Prefixes of the keys that select other records than a message's own deliveries.
const (
	// PartsOf precedes the ID of a split message.
	PartsOf = "parts of "
	// MembersOf and CarriersOf precede the ID of a batch.
	MembersOf  = "members of "
	CarriersOf = "carriers of "
	// DuplicatesOf precedes the ID of a message, and selects the events that report a possible duplicate.
	DuplicatesOf = "duplicates of "
	// SuspensionsOf precedes the ID of a message, and selects the records that describe it while suspended.
	SuspensionsOf = "suspensions of "
)

// keysOf returns the keys by which a record can be found. Some may be empty.
func keysOf(r *journalpb.Record) [4]string {
	key := func(prefix, id string) string {
		if id == "" {
			return ""
		}
		return prefix + id
	}
	if e := r.GetEvent(); e.GetKind() == apitypes.NoticePossibleDuplicate {
		return [4]string{key(DuplicatesOf, e.GetSubject().GetMessage())}
	}
	if s := r.GetSuspended(); s != nil {
		return [4]string{key(SuspensionsOf, s.GetMessage())}
	}
	d := r.GetDelivery()
	return [...]string{d.GetMessage(), key(PartsOf, d.GetPartOf()), key(MembersOf, d.GetJoinedBatch()), key(CarriersOf, d.GetCarriedBatch())}
}

func hashOf(key string) uint32 { return crc32.Checksum([]byte(key), castagnoli) }

func hashesOf(records []Stored) (hashes []uint32) {
	for _, r := range records {
		for _, key := range keysOf(r.Record) {
			if key != "" {
				hashes = append(hashes, hashOf(key))
			}
		}
	}
	slices.Sort(hashes)
	return slices.Compact(hashes)
}
