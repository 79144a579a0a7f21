package receive

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
)

// position is a cursor's checkpoint. Every row up to and including Through is settled, except
// those in Open.
type position struct {
	Table   string   `json:"table"`
	Columns []string `json:"columns"`
	Through key      `json:"through,omitempty"`
	// Open holds the keys of rows that are in flight or suspended.
	Open []key `json:"open,omitempty"`
	// Rewound means that the database's counter was seen behind Through. Only an operator clears it, because
	// the counter eventually passes Through again.
	Rewound bool `json:"rewound,omitempty"`

	// Absent holds the keys of rows that were picked up and have left the query unsettled, oldest first.
	Absent []key `json:"absent,omitempty"`
	// Early holds the hashed names of settled rows after Through; see findHot.
	Early []uint64 `json:"early,omitempty"`
	Trail *trail   `json:"trail,omitempty"`
	// Gaps describes skipped rows, until an operator sets the position.
	Gaps []string `json:"gaps,omitempty"`
}

// positionTable returns the name of the table that a query reads, or a hash of the query if its
// FROM clause names a subquery, or may name a common table expression.
func positionTable(query *database.Statement) string {
	if query.Table != "" && query.Words[0] != "WITH" {
		return query.Table
	}
	sum := sha256.Sum256([]byte(strings.Join(strings.Fields(query.Source), " ")))
	return fmt.Sprintf("query %x", sum[:8])
}

// MarshalJSON encodes each value as its kind, a colon, and its quoted bytes.
func (k key) MarshalJSON() ([]byte, error) {
	texts := make([]string, len(k))
	for i, v := range k {
		quoted := strconv.Quote(v.Text)
		texts[i] = strconv.Itoa(int(v.Kind)) + ":" + quoted[1:len(quoted)-1]
	}
	return json.Marshal(texts)
}

// UnmarshalJSON reverses MarshalJSON.
func (k *key) UnmarshalJSON(data []byte) error {
	var texts []string
	if err := json.Unmarshal(data, &texts); err != nil {
		return err
	}
	*k = nil
	for _, text := range texts {
		number, quoted, _ := strings.Cut(text, ":")
		kind, err := strconv.ParseUint(number, 10, 8)
		if err != nil {
			return err
		}
		value, err := strconv.Unquote(`"` + quoted + `"`)
		if err != nil {
			return err
		}
		*k = append(*k, database.Value{Kind: database.Kind(kind), Text: value})
	}
	return nil
}

// size returns the bytes that k takes in a checkpoint.
func (k key) size() int {
	data, _ := k.MarshalJSON() // strings always encode
	return len(data) + 1
}

func sizeOfKeys(keys []key) (n int) {
	for _, k := range keys {
		n += k.size()
	}
	return n
}

// decodePosition decodes a checkpoint, which must belong to this table and these columns.
func decodePosition(data []byte, table string, columns []string) (position, error) {
	var p position
	if err := json.Unmarshal(data, &p); err != nil {
		return p, fmt.Errorf("the stored position is unreadable: %w", err)
	}
	if p.Table != table || !slices.Equal(p.Columns, columns) {
		return p, fmt.Errorf("the stored position is for %s (%s), not %s (%s)", p.Table, strings.Join(p.Columns, ", "), table, strings.Join(columns, ", "))
	}
	wrong := func(k key) bool { return len(k) != len(columns) }
	keys := slices.Concat(p.Open, p.Absent)
	if p.Trail != nil {
		keys = append(keys, p.Trail.decode()...)
	}
	if p.Through != nil && wrong(p.Through) || slices.ContainsFunc(keys, wrong) {
		return p, fmt.Errorf("the stored position does not have %d columns", len(columns))
	}
	return p, nil
}
