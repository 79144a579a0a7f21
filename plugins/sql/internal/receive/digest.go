package receive

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}

// isVersioned reports whether the settings say what an edit is. An outbox's layout does.
func (p Properties) isVersioned() bool {
	return len(p.Version)+len(p.Volatile) > 0 || p.Outbox != ""
}

// sendsEdits reports whether a row is delivered again if a compared column changes during delivery.
func (p Properties) sendsEdits() bool { return p.isVersioned() || p.OnChange == "send" }

// isCompared reports whether a column is part of a row's digest.
func (p Properties) isCompared(column string, volatile []string) bool {
	switch {
	case len(p.Version) > 0:
		return containsFold(p.Version, column)
	case containsFold(volatile, column):
		return false
	case p.Column == "", containsFold(volatile, p.Column): // the other columns stand in for volatile content
		return true
	}
	return strings.EqualFold(column, p.Column) || containsFold(p.Key, column) || containsFold(p.Properties, column)
}

// digest identifies a version of a row. It uses the values, so that it does not depend on format.
func (p Properties) digest(columns []string, row []database.Value, volatile []string) sdk.Digest {
	var scheme strings.Builder
	var data []byte
	for i, column := range columns {
		if !p.isCompared(column, volatile) {
			continue
		}
		scheme.WriteString(column + "\x00")
		data = append(binary.AppendUvarint(append(data, byte(row[i].Kind)), uint64(len(row[i].Text))), row[i].Text...)
	}
	return sdk.NewDigest(scheme.String(), data)
}

// rowVersion describes a row as it was read, with a hash of each column.
type rowVersion struct {
	digest  sdk.Digest
	columns []string
	hashes  []uint64
}

var columnSeed = maphash.MakeSeed()

func (t *table) versionOf(set database.Set) rowVersion {
	v := rowVersion{t.p.digest(set.Columns, set.Rows[0], t.volatile), set.Columns, make([]uint64, len(set.Columns))}
	for i, value := range set.Rows[0] {
		v.hashes[i] = maphash.Comparable(columnSeed, value)
	}
	return v
}

// changedColumns returns the compared columns in which a row may differ from its delivered version. A
// column that a migration has added since then is not among them.
func (t *table) changedColumns(it sdk.Item, set database.Set) (changed []string) {
	now := t.versionOf(set)
	if it.Digest == 0 || it.Digest == now.digest {
		return nil
	}
	before := t.pages.version(it.Key)
	known := before.digest == it.Digest
	if !known { // another process has read it, so only the digests can be compared
		if !now.digest.Differs(it.Digest) {
			return nil
		}
		before = now
	}
	for i, column := range before.columns {
		at := set.Index(column)
		same := known && at >= 0 && now.hashes[at] == before.hashes[i]
		if !same && t.p.isCompared(column, t.volatile) {
			changed = append(changed, column)
		}
	}
	return changed
}

// hiddenInputWarning reports a stored column that reaches the message only through a volatile expression.
func (t *table) hiddenInputWarning(ctx context.Context, set database.Set) string {
	if len(t.volatile) == 0 || len(t.p.Cursor) > 0 {
		return ""
	}
	info, _ := t.db.Inspect(ctx, t.query.Table) // without it, no column is known to be stored
	for _, column := range set.Columns {
		if !t.p.isCompared(column, t.p.Volatile) {
			continue
		}
		for _, input := range t.query.VolatileInputs(column) {
			if _, stored := info.Column(input); stored && (!containsFold(set.Columns, input) || !t.p.isCompared(input, t.volatile)) {
				return fmt.Sprintf("column %s combines %s with the clock or a random value, so an edit of %[2]s during delivery is lost; also select %[2]s as a separate column, or list %[1]s under volatile to accept that",
					column, strings.ToLower(input))
			}
		}
	}
	return ""
}
