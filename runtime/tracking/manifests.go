package tracking

import (
	"io"
	"os"
	"slices"
	"strings"
	"time"
)

// Unexamined is the kind of a step that is never stored. It marks the record of a copy whose properties do not
// describe its content.
const Unexamined = "unexamined"

// Manifests returns the names of the stored manifests, for [Store.ReadManifest].
func (s *Store) Manifests() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.content.originals.order {
		if !s.content.isStale(e) && e.name == manifestName(e.name) {
			names = append(names, e.name)
		}
	}
	return names
}

// ReadManifest returns at most limit bytes of a manifest, and when it was stored.
func (s *Store) ReadManifest(name string, limit int64) (data []byte, stored time.Time, err error) {
	f, err := os.Open(s.contentPath(name))
	if err != nil {
		return nil, stored, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, stored, err
	}
	content, err := openCopy(f)
	if err != nil {
		return nil, stored, err
	}
	data, err = io.ReadAll(io.LimitReader(content, limit))
	return data, info.ModTime(), err
}

// Restored returns the record of a message whose history is lost. found has the properties that its steps set.
func Restored(received Entry, found map[string]string) Record {
	received.Kind = Received
	received.Context = storedProperties(received.Context)
	steps := []Entry{received}
	if len(found) > 0 {
		processed := received
		processed.Kind = Processed
		processed.Context = storedProperties(found)
		steps = append(steps, processed)
	}
	return newRecord(steps, 0)
}

// storedProperties returns properties truncated and redacted as in the history.
func storedProperties(properties map[string]string) map[string]string {
	stored := map[string]string{}
	eachStoredProperty(properties, maxContext, func(key, value, mark string) { stored[key] = value + mark })
	return stored
}

// MarkUnexamined adds a step of the kind [Unexamined].
func (r *Record) MarkUnexamined() {
	r.Steps = append(r.Steps, Entry{At: r.Last, Message: r.Message, Location: r.Location, Kind: Unexamined})
}

// Covers reports whether a record from [Restored] matches everything but the query's text.
func (q Query) Covers(r *Record) bool {
	inPeriod := !r.First.Before(q.Since) && (q.Until.IsZero() || r.First.Before(q.Until))
	atLocation := q.Location == "" || q.Location == r.Location || slices.Contains(q.FormerNames, r.Location)
	return inPeriod && atLocation && strings.HasPrefix(r.Message, q.IDPrefix) && (q.Match == nil || q.Match(r))
}

// TextMatcher returns a function that reports whether a record has the query's Text or Search.
func (q Query) TextMatcher() func(*Record) bool {
	words := q.words()
	return func(r *Record) bool { return words.Matches(r.fields()) }
}
