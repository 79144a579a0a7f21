package receive

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
)

// These limit the cost of looking behind a position.
var (
	recentRows = 500
	spanRows   = 10_000
)

const maxSpans = 10

// trail describes the rows that a cursor has passed, so that a row that appears among them is noticed.
// The ledger identifies the most recent rows, and only counts the earlier ones.
type trail struct {
	// Query is a hash of the query, because another one can return other rows.
	Query uint64 `json:"query"`
	// Floor is the key after which the trail starts, or nil for the start of the table.
	Floor key    `json:"floor,omitempty"`
	Spans []span `json:"spans,omitempty"`
	// Recent is the encoding of recent, without the keys.
	Recent []byte `json:"recent,omitempty"`
	// Counter is the table's counter at the last audit.
	Counter database.Counter `json:"counter,omitzero"`

	// recent holds the rows from the last span to the position, in order.
	recent []passedRow
}

// span counts the rows after the previous span, up to and including Through.
type span struct {
	Through key `json:"through"`
	Rows    int `json:"rows"`

	// ids has the rows' hashed names, which would not fit in the ledger. It is incomplete until this
	// process has passed or listed them all.
	ids []uint64
}

func (s span) isIdentified() bool { return len(s.ids) == s.Rows }

func idsOf(rows []passedRow) []uint64 {
	ids := make([]uint64, len(rows))
	for i, row := range rows {
		ids[i] = row.id
	}
	return ids
}

type passedRow struct {
	id  uint64 // see hashName
	key key    // nil until this process has seen the row
}

// hashName returns a hash of 48 bits.
func hashName(name string) uint64 {
	sum := sha256.Sum256([]byte(name))
	return binary.BigEndian.Uint64(sum[:]) >> 16
}

// counted returns the key after which the recent rows start.
func (t *trail) counted() key {
	if len(t.Spans) == 0 {
		return t.Floor
	}
	return t.Spans[len(t.Spans)-1].Through
}

// with returns a copy with other recent rows. Those beyond limit are only counted.
func (t trail) with(recent []passedRow, limit int) *trail {
	t.Spans = slices.Clone(t.Spans)
	if n := len(recent) - limit; n > 0 && recent[n-1].key != nil && recent[n-1].id != recent[n].id {
		if len(t.Spans) == 0 || t.Spans[len(t.Spans)-1].Rows >= spanRows {
			t.Spans = append(t.Spans, span{})
		}
		last := &t.Spans[len(t.Spans)-1]
		last.ids = slices.Concat(last.ids, idsOf(recent[:n]))
		last.Through, last.Rows, recent = recent[n-1].key, last.Rows+n, recent[n:]
	}
	if len(t.Spans) > maxSpans+1 { // the last one is not full
		t.Floor, t.Spans = t.Spans[0].Through, t.Spans[1:]
	}
	t.recent, t.Recent = recent, make([]byte, 0, 8*len(recent))
	for _, row := range recent {
		t.Recent = binary.BigEndian.AppendUint64(t.Recent, row.id<<16) // stored trails may use the low bits
	}
	return &t
}

// decode restores recent, and returns the keys for validation.
func (t *trail) decode() (keys []key) {
	for data := t.Recent; len(data) >= 8; data = data[8:] {
		n := binary.BigEndian.Uint64(data)
		t.recent = append(t.recent, passedRow{id: n >> 16})
	}
	if t.Floor != nil {
		keys = append(keys, t.Floor)
	}
	for _, s := range t.Spans {
		keys = append(keys, s.Through)
	}
	return keys
}
