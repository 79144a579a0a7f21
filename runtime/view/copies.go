package view

import (
	"cmp"
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/eventtext"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// maxCopies limits the copies that a message lists.
const maxCopies = 20

// linkCopies adds the outcomes of a message's resent copies and its correction. For such a copy, it adds who
// has created it.
func (x *items) linkCopies(ctx context.Context, m *api.Message, r *tracking.Record) {
	if original := cmp.Or(m.Replaces, m.ResendOf); original != "" {
		records := []tracking.Record{{Message: original}}
		x.v.completePartial(ctx, records)
		m.CreatedBy = creatorOf(m.ID, m.Replaces != "", &records[0])
	}
	for _, resend := range resendsIn(slices.Clone(r.Steps)) {
		if resend.Confirmed {
			m.Copies = append(m.Copies, apitypes.Copy{ID: resend.Copy, By: creatorOf(resend.Copy, false, r)})
		}
	}
	if m.ReplacedBy != "" && m.State != apitypes.MessageNotSent {
		m.Copies = append(m.Copies, apitypes.Copy{ID: m.ReplacedBy, Corrected: true, By: creatorOf(m.ReplacedBy, true, r)})
	}
	m.Copies = m.Copies[max(0, len(m.Copies)-maxCopies):]
	records := make([]tracking.Record, len(m.Copies))
	for i, c := range m.Copies {
		records[i].Message = c.ID
	}
	x.v.completePartial(ctx, records)
	for _, found := range x.messagesOf(ctx, &api.MessageFilter{}, x.proven(ctx, records)) {
		if i := slices.IndexFunc(m.Copies, func(c apitypes.Copy) bool { return c.ID == found.ID }); i >= 0 {
			m.Copies[i].Status = cmp.Or(found.Outcome, found.State)
		}
	}
}

// creatorOf returns who has created a copy, according to its original's record, or "".
func creatorOf(id string, corrected bool, original *tracking.Record) string {
	for _, step := range slices.Backward(original.Steps) {
		resends := step.Kind == tracking.Resent && cmp.Or(step.Copy, eventtext.CopyOf(step.Text)) == id
		corrects := corrected && step.Kind == tracking.Discarded
		if step.Actor != "" && (resends || corrects) {
			return step.Actor
		}
	}
	return ""
}
