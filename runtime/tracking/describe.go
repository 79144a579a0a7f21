package tracking

import (
	"context"
	"time"
)

// Describe returns a [Description] for each of the messages whose name is in the history, with the
// time at which it was received.
func (s *Store) Describe(ctx context.Context, messages []string) (records []Record, err error) {
	q := Query{Match: func(r *Record) bool {
		if r.Name != "" {
			d := Description(r.Message, r.Name, r.Size, r.Properties())
			if at := r.ReceivedAt(); !at.IsZero() {
				d.Steps = append(d.Steps, Entry{Message: r.Message, Kind: Received, At: at})
			}
			records = append(records, d)
		}
		return false // the steps are not needed
	}}
	_, _, err = s.search(ctx, q, func(f *finder) error { return f.gatherEach(messages) })
	return records, err
}

// Records returns the record of each of the messages that is in the history.
func (s *Store) Records(ctx context.Context, messages []string) ([]Record, error) {
	records, _, err := s.search(ctx, Query{Limit: MaxLimit}, func(f *finder) error { return f.gatherEach(messages) })
	return records, err
}

func (f *finder) gatherEach(messages []string) error {
	for _, id := range messages {
		if _, err := f.gather([]byte(id)); err != nil {
			return err
		}
	}
	return nil
}

// Description returns a record with only a message's name, size and properties, truncated and
// redacted as in the history.
func Description(message, name string, size int64, properties map[string]string) Record {
	st := Entry{Message: message, Name: truncate(name, maxKey), Size: size}
	if len(properties) > 0 {
		st.Context = storedProperties(properties)
	} else {
		st.At = time.Now() // Merge prefers the earlier record, which should be one with properties
	}
	return newRecord([]Entry{st}, 0)
}

// ReceivedAt returns when the message was first received, or the zero time if that is not recorded.
func (r *Record) ReceivedAt() time.Time {
	for i := range r.Steps {
		if r.Steps[i].Kind == Received {
			return r.Steps[i].At
		}
	}
	return time.Time{}
}
