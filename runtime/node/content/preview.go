package content

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	"github.com/fairlead-io/fairlead/runtime/view"
)

var _ api.ResendPreviewer = (*Finder)(nil)

// candidate is a previewed message with its delivery time, by which the preview is sorted.
type candidate struct {
	apitypes.ResendCandidate

	delivered  time.Time
	replacedBy string
	version    version
}

// PreviewResend implements api.ResendPreviewer.
func (f *Finder) PreviewResend(ctx context.Context, r apitypes.ResendPreviewRequest) (*apitypes.ResendPreview, error) {
	r.Filter.History = true
	selected := selection{byItem: map[string]string{}}
	if err := f.cfg.View.EachMessage(ctx, r.Filter, selected.add); err != nil {
		return nil, err
	}
	coverage, err := f.cfg.View.Coverage(ctx, r.Filter)
	if err != nil {
		return nil, err
	}
	all := make([]candidate, 0, len(selected.byItem))
	for _, id := range selected.byItem {
		c, err := f.inspect(ctx, id, r)
		if err != nil {
			return nil, err
		}
		if selected.byItem[c.replacedBy] == "" { // a selected replacement stands for its original
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(a, b candidate) int { return cmp.Or(a.delivered.Compare(b.delivered), cmp.Compare(a.ID, b.ID)) })
	preview := &apitypes.ResendPreview{Messages: []apitypes.ResendCandidate{}, Skipped: []apitypes.ResendCandidate{}, Derived: selected.derived, Coverage: coverage}
	preview.Warnings = f.markSuperseded(ctx, all)
	for _, c := range all {
		if c.Reason == "" {
			preview.Messages = append(preview.Messages, c.ResendCandidate)
		} else {
			preview.Skipped = append(preview.Skipped, c.ResendCandidate)
		}
	}
	return preview, nil
}

// selection collects the matching messages that came from a source, and their replacements.
type selection struct {
	// byItem maps each item's ID to the message to preview. If only an item's parts match, it maps to
	// the first of those parts, which the preview reports as skipped.
	byItem map[string]string
	// derived counts the copies, responses and parts.
	derived int
}

func (s *selection) add(m *api.Message) error {
	parent, _ := pipeline.ParentOf(m.ID, m.Context)
	switch {
	case isCopyOrResponse(m, parent):
		s.derived++
	case parent != "":
		s.derived++
		s.byItem[parent] = cmp.Or(s.byItem[parent], m.ID)
	case m.ID != "":
		s.byItem[m.ID] = m.ID
	}
	if len(s.byItem) > api.MaxMessages {
		return api.BadRequest("more than %d messages match; select a shorter period", api.MaxMessages)
	}
	return nil
}

// isCopyOrResponse also covers their parts. parent is the ID of a part's item.
func isCopyOrResponse(m *api.Message, parent string) bool {
	itemKey, _, _ := strings.Cut(m.Key, "#") // a part's key ends with its number
	return responsekey.Is(m.Key) || exchange.IsResend(itemKey, cmp.Or(parent, m.ID)) && !replacesSourceItem(m)
}

// isDerived reports whether a message is a copy, a response or a part.
func isDerived(m *api.Message) bool {
	parent, _ := pipeline.ParentOf(m.ID, m.Context)
	return parent != "" || isCopyOrResponse(m, "")
}

func wasDiscarded(m *api.Message) bool {
	return m.State == api.MessageDiscarded ||
		slices.ContainsFunc(m.History, func(s api.Step) bool { return s.Kind == tracking.Discarded })
}

// replacesSourceItem reports whether a message corrects one that came from a source.
func replacesSourceItem(m *api.Message) bool {
	derived := m.Context[exchange.ResendOfProperty] != "" || m.Context[itemcontext.ResponseOf] != ""
	return m.Context[apitypes.ReplacesProperty] != "" && !derived
}

// inspect decides whether a message can be resent. It reads the message again, because a search
// may return only one node's part of its history.
func (f *Finder) inspect(ctx context.Context, id string, r apitypes.ResendPreviewRequest) (candidate, error) {
	m, err := f.cfg.View.Message(ctx, id)
	if err != nil {
		return candidate{}, err
	}
	resends, err := f.cfg.View.Resends(ctx, id)
	if err != nil {
		return candidate{}, err
	}
	shown := apitypes.ResendCandidate{
		ID: id, Location: m.Location, Name: credential.Declared().Text(mask.Data(m.Name)), Received: m.Received,
		Resends: int64(len(resends)), Reason: explainResent(resends, r.ResentBefore),
	}
	if shown.Reason == "" {
		shown.Reason = f.obstacle(ctx, m, r)
	}
	return candidate{shown, firstDelivery(m), m.ReplacedBy, versionOf(m, f.deployedLocation(m.Location))}, ctx.Err()
}

// explainResent describes a message's last resend, or returns "" if it has none since the given time.
func explainResent(resends []view.Resend, since time.Time) string {
	if len(resends) == 0 {
		return ""
	}
	switch last := resends[len(resends)-1]; {
	case last.At.Before(since):
		return ""
	case last.Confirmed:
		return "already resent"
	default:
		return fmt.Sprintf("its last resend was not confirmed; if message %s does not appear, resend it individually", last.Copy)
	}
}

// obstacle returns why a message cannot be resent, or "".
func (f *Finder) obstacle(ctx context.Context, m *api.Message, r apitypes.ResendPreviewRequest) string {
	if err := api.Authorize(ctx, f.targetOf(m.Location)); err != nil {
		return err.Error()
	}
	if _, err := f.checkResend(ctx, m, r.Port); err != nil {
		return err.Error()
	}
	if wasDiscarded(m) && r.Filter.State != api.MessageDiscarded && r.Filter.Outcome != apitypes.OutcomeDiscarded {
		return "discarded or refused; to resend it, select the state discarded"
	}
	manifest, err := f.copyOf(ctx, &peerpb.ContentRequest{Message: m.ID, Part: tracking.ManifestPart})
	if err != nil {
		return err.Error()
	}
	if manifest == nil {
		return f.explainNoCopy(ctx, m)
	}
	_ = manifest.Body.Close()
	return ""
}

// firstDelivery returns the time of a message's first delivery, or else of its last state change.
// Receive times can be out of order, because an ordered location reads several items concurrently.
func firstDelivery(m *api.Message) time.Time {
	for _, step := range m.History {
		if step.Kind == tracking.Sent {
			return step.At
		}
	}
	return m.Since
}
