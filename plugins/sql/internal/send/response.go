package send

import (
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// maxResponseBytes leaves room for the response's envelope.
	maxResponseBytes = sdk.MaxResponseBytes - 1024
	// maxResultBytes limits the memory for the values of a response, each of which needs valueBytes
	// in addition to its text.
	maxResultBytes = 16 << 20
	valueBytes     = 24
)

// errResponseSize fails the transaction, so that no write is left without its response.
var errResponseSize = contentError{fmt.Errorf("the result is too large for a response (limit: %d MiB); return fewer rows or columns", sdk.MaxResponseBytes>>20)}

// resultSets collects the results of a message's statements.
type resultSets struct {
	sets []database.Set
	size int
	// separate keeps sets with the same columns apart.
	separate bool
	// affected is the number of changed rows, if counted is set.
	affected int64
	counted  bool
}

// add appends the result of [database.DB.Read]. Consecutive sets with the same columns become one.
func (r *resultSets) add(sets []database.Set, err error) error {
	if errors.Is(err, database.ErrTooLarge) {
		return errResponseSize
	}
	for _, set := range sets {
		for _, row := range set.Rows {
			for _, v := range row {
				r.size += len(v.Text) + valueBytes
			}
		}
		last := len(r.sets) - 1
		mayMerge := last >= 0 && !r.separate
		if mayMerge && slices.Equal(r.sets[last].Columns, set.Columns) {
			r.sets[last].Rows = append(r.sets[last].Rows, set.Rows...)
		} else {
			r.sets, r.size = append(r.sets, set), r.size+valueBytes*len(set.Columns)
		}
	}
	if r.size > maxResultBytes {
		return errResponseSize
	}
	return err
}

func (r *resultSets) encode(format database.Format) (record, error) {
	body, err := format.Encode(r.sets...)
	if err != nil {
		return record{}, contentError{fmt.Errorf("encode the response: %w", err)}
	}
	if len(body) > maxResponseBytes {
		return record{}, errResponseSize
	}
	return record{outcome: string(format), response: body}, nil
}

func (s *sink) respond(m *sdk.Message, r record) {
	if r.outcome == outcomeDone {
		m.Respond(sdk.Response{Lost: "the message was written before the port had to respond, so its result was not stored"})
		return
	}
	m.Respond(sdk.Response{ContentType: database.Format(r.outcome).ContentType(), Body: r.response, ReadOnly: s.isLookup(m)})
}

// isLookup reports whether sending the message only reads, and may therefore be repeated.
func (s *sink) isLookup(m *sdk.Message) bool { return m.IsLookup() && onlyReads(s.plan.statement) }
