package receive

import (
	"fmt"
	"strings"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// checkKeyOrder refuses a cursor or an ordered outbox whose key does not show the order of its rows.
func (t *table) checkKeyOrder(items []sdk.Item) error {
	if len(items) == 0 {
		return nil
	}
	startsRandom := areRandom(items[0].Handle.(key)[0], items[len(items)-1].Handle.(key)[0])
	switch {
	case startsRandom && len(t.p.Cursor) > 0:
		return fmt.Errorf("cursor column %s holds random IDs, so new rows would be skipped; start cursor with an increasing column, or use key and after", t.p.Key[0])
	case t.p.Outbox == "" || !t.env.Ordered:
		return nil
	case startsRandom:
		return t.unknownOrder(fmt.Sprintf("column %s holds random IDs", t.p.Key[0]))
	}
	latest := map[[2]string]sdk.Item{}
	for _, it := range items {
		aggregate := [2]string{it.Context[columnProperty+"aggregatetype"], it.Context[columnProperty+"aggregateid"]}
		if before, ok := latest[aggregate]; ok && sortedAtRandom(before.Handle.(key), it.Handle.(key)) {
			return t.unknownOrder(fmt.Sprintf("only a random ID decides whether %s or %s is first", before.Key, it.Key))
		}
		latest[aggregate] = it
	}
	return nil
}

func (t *table) unknownOrder(reason string) error {
	return fmt.Errorf("cannot deliver outbox %s in order, because %s; add an identity or auto-increment column, check the numbers that the waiting rows get, "+
		"and use it as the key, as in key: [seq], or set ordered: false on the location if its events are independent", t.p.Outbox, reason)
}

// sortedAtRandom reports whether the first column in which two keys differ holds random IDs.
func sortedAtRandom(a, b key) bool {
	for i := range a {
		if a[i] != b[i] {
			return areRandom(a[i], b[i])
		}
	}
	return false
}

// areRandom reports whether two values of a column, which may be the same, are random 128-bit IDs.
func areRandom(a, b database.Value) bool {
	x, isID := idOf(a)
	y, isOtherID := idOf(b)
	isVersion4 := x.Version() == 4 && x.Variant() == uuid.RFC4122
	if a.Kind == database.Text && strings.Contains(a.Text, "-") {
		return isID && isVersion4
	}
	// Other forms may be ULIDs or reordered UUIDs, whose version bits mean nothing. If they start with
	// the time, their first byte is small and stays the same for years.
	const largestTimeByte = 0x20
	return isID && isOtherID && (x[0] != y[0] || isVersion4 && x[0] > largestTimeByte)
}

func idOf(v database.Value) (uuid.UUID, bool) {
	if v.Kind == database.Binary && len(v.Text) == len(uuid.UUID{}) {
		return uuid.UUID([]byte(v.Text)), true
	}
	id, err := uuid.Parse(v.Text)
	return id, err == nil
}
