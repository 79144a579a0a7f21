package view

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/erasure"
	"github.com/fairlead-io/fairlead/runtime/internal/eventtext"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Relatives implements [erasure.Lookup].
func (v *View) Relatives(ctx context.Context, messages []string) (map[string]erasure.Relatives, error) {
	found := map[string]erasure.Relatives{}
	for some := range slices.Chunk(messages, describeBatchSize) {
		page, err := v.histories(ctx, &peerpb.HistoryRequest{Messages: some})
		if err = cmp.Or(err, page.unavailable()); err != nil {
			return nil, err
		}
		x := v.items()
		records := x.proven(ctx, withEmptyRecords(page.Records, some))
		for i, m := range x.messagesOf(ctx, &api.MessageFilter{}, records) {
			r := &records[i]
			found[m.ID] = erasure.Relatives{State: m.State, Key: m.Key, Cause: containerOf(r), Derived: derivedFrom(r), Versions: versionsOf(&m)}
		}
	}
	return found, nil
}

// withEmptyRecords adds a record for each message that has none, so that the journal can supply its relatives.
func withEmptyRecords(records []tracking.Record, messages []string) []tracking.Record {
	recorded := map[string]bool{}
	for i := range records {
		recorded[records[i].Message] = true
	}
	for _, id := range messages {
		if !recorded[id] {
			records = append(records, tracking.Record{Message: id})
		}
	}
	return records
}

// versionsOf returns the IDs of the message that a message corrects, and of its own correction.
func versionsOf(m *api.Message) []string {
	if m.State == apitypes.MessageNotSent {
		return nil
	}
	linkCorrection(m, nil)
	if !exchange.IsResend(m.Key, m.ID) { // other messages inherit the property
		m.Replaces = ""
	}
	return slices.DeleteFunc([]string{m.Replaces, m.ReplacedBy}, func(id string) bool { return id == "" })
}

// containerOf returns the ID of a part's item or a response's request, or "". It checks the key, because
// other messages can inherit the properties.
func containerOf(r *tracking.Record) string {
	parent, _ := pipeline.ParentOf(r.Message, r.Context)
	if parent == "" && responsekey.Is(r.Key) {
		return r.Context[itemcontext.ResponseOf]
	}
	return parent
}

// derivedFrom returns the IDs of a message's parts, responses and resent copies.
func derivedFrom(r *tracking.Record) (ids []string) {
	parts := 0
	for _, step := range r.Steps {
		switch {
		case step.Kind == tracking.Responded:
			ids = append(ids, responseOf(&step))
		case isResendStep(step.Kind):
			ids = append(ids, cmp.Or(step.Copy, eventtext.CopyOf(step.Text)))
		case step.Decision != nil:
			parts = max(parts, step.Decision.Parts)
		case step.Kind == tracking.Split: // up to version 0.6.0, only the text has the number
			_, _ = fmt.Sscanf(step.Text, "into %d parts", &parts)
		}
	}
	for i := range parts {
		ids = append(ids, pipeline.PartID(r.Message, i))
	}
	return slices.DeleteFunc(ids, func(id string) bool { return id == "" })
}
