package manifest

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// MaxUnexamined limits the unexamined copies in one node's answer.
	MaxUnexamined = 1000
	// lookupSize is the number of copies whose history is read together.
	lookupSize = 500

	locationProperty = "fairlead.location"
	receivedProperty = "fairlead.received_at"
)

// Searcher finds stored copies that a search of the history would miss.
type Searcher struct {
	Node     string
	Store    *tracking.Store
	Identity *secrets.Identity // may be nil
}

// storedCopy is a manifest, as the record that the history would have.
type storedCopy struct {
	record tracking.Record
	found  *Findings
}

// Search returns a record for each copy that matches q and whose properties the history has lost. It adds the
// copies in q's period and locations that may match, but cannot be examined; see [tracking.Unexamined].
// truncated means that more than [tracking.MaxLimit] copies match.
func (s Searcher) Search(ctx context.Context, q tracking.Query) (records []tracking.Record, truncated bool, _ error) {
	hasText := q.TextMatcher()
	unexamined := 0
	for names := range slices.Chunk(s.Store.Manifests(), lookupSize) {
		copies := s.read(names, q)
		history, err := s.historyOf(ctx, copies)
		if err != nil {
			return nil, false, err
		}
		for _, c := range copies {
			known := history[c.record.Message]
			missed := known.ReceivedAt().IsZero() && hasText(&c.record)
			doubtful := !c.isExamined(&known) && unexamined < MaxUnexamined
			if doubtful {
				unexamined++
				c.record.MarkUnexamined()
			}
			if missed || doubtful {
				records = append(records, c.record)
			}
		}
		if len(records)-unexamined > tracking.MaxLimit {
			return records, true, nil
		}
	}
	return records, false, nil
}

// read returns the copies in the query's period and locations. It skips a manifest that has just expired,
// or is damaged.
func (s Searcher) read(names []string, q tracking.Query) (copies []storedCopy) {
	for _, name := range names {
		data, stored, err := s.Store.ReadManifest(name, MaxBytes)
		if err != nil {
			continue
		}
		m, found, err := s.decode(data)
		if err != nil {
			continue
		}
		if r := s.recordOf(m, found, stored); q.Covers(&r) {
			copies = append(copies, storedCopy{r, found})
		}
	}
	return copies
}

func (s Searcher) decode(data []byte) (_ *adapterpb.Message, _ *Findings, err error) {
	if s.Identity != nil {
		if data, err = s.Identity.Decrypt(data); err != nil {
			return nil, nil, err
		}
	}
	return Decode(data)
}

func (s Searcher) recordOf(m *adapterpb.Message, found *Findings, stored time.Time) tracking.Record {
	properties := m.GetContext()
	received := tracking.Entry{Message: m.GetId(), Location: properties[locationProperty], Node: s.Node, At: stored, Context: properties}
	if at, err := time.Parse(time.RFC3339Nano, properties[receivedProperty]); err == nil {
		received.At = at
	}
	for _, part := range m.GetParts() {
		received.Parts = append(received.Parts, apitypes.Checksum{Size: part.GetSize(), SHA256: hex.EncodeToString(part.GetSha256())})
	}
	if found == nil {
		return tracking.Restored(received, nil)
	}
	received.Name = found.Name
	received.Key = found.Key
	return tracking.Restored(received, found.Properties)
}

func (s Searcher) historyOf(ctx context.Context, copies []storedCopy) (map[string]tracking.Record, error) {
	ids := make([]string, len(copies))
	for i := range copies {
		ids[i] = copies[i].record.Message
	}
	records, err := s.Store.Records(ctx, ids)
	byID := make(map[string]tracking.Record, len(records))
	for _, r := range records {
		byID[r.Message] = r
	}
	return byID, err
}

// isExamined reports whether a search can tell if it concerns the copy.
func (c storedCopy) isExamined(history *tracking.Record) bool {
	has := func(kind string) bool {
		return slices.ContainsFunc(history.Steps, func(e tracking.Entry) bool { return e.Kind == kind && e.Port == "" })
	}
	if c.found != nil {
		return c.found.Examined || c.found.PartsExamined && hasAllParts(history)
	}
	passedSteps := len(history.Ports) > 0 && !has(tracking.Failed)
	return passedSteps || has(tracking.Split) || has(tracking.Processed)
}

// hasAllParts reports whether every part of a split message is in the history. Parts are recorded before the
// end of their pass, so a pass without an end may have lost some in a crash.
func hasAllParts(history *tracking.Record) bool {
	passes := tracking.PassesOf(history.Steps)
	return !passes.Interrupted && passes.Ended && passes.Untried == 0
}
