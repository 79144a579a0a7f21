package view

import (
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// addSenderReceipts sets each message's SenderReceipt from the record at the same index. A part gets that
// of its item, which has no row in the export of deliveries.
func (x *items) addSenderReceipts(ctx context.Context, messages []api.Message, records []tracking.Record) {
	parts := map[string][]*api.Message{} // by the item's ID
	for i := range messages {
		r := &records[i]
		messages[i].SenderReceipt = senderReceipt(r)
		parent, _ := pipeline.ParentOf(r.Message, r.Context)
		if parent == "" {
			continue
		}
		if _, hasSender := itemcontext.Find(r.Context, "from"); hasSender || r.Context[apitypes.ErasedProperty] != "" {
			parts[parent] = append(parts[parent], &messages[i])
		}
	}
	var parents []tracking.Record
	for id := range parts {
		parents = append(parents, tracking.Record{Message: id})
	}
	x.v.completePartial(ctx, parents)
	for i := range parents {
		for _, part := range parts[parents[i].Message] {
			part.SenderReceipt = senderReceipt(&parents[i])
		}
	}
}

func senderReceipt(r *tracking.Record) string {
	for _, step := range slices.Backward(r.Steps) {
		if step.Kind == apitypes.StepAcknowledged {
			return step.Text
		}
	}
	return ""
}

// isOnlyAcknowledged reports whether a record would show as a nameless message with an unknown outcome.
// Its message is stored but not picked up yet, or was repeated after its history expired.
func isOnlyAcknowledged(r tracking.Record) bool {
	isOther := func(step tracking.Entry) bool { return step.Kind != apitypes.StepAcknowledged }
	return len(r.Steps) > 0 && !slices.ContainsFunc(r.Steps, isOther)
}
