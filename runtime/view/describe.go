package view

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// The ledger stores a message's name and properties only when it is suspended, which keeps every
// other commit small. For other messages they come from the nodes: from the owner's running
// delivery, or from a node's history.

const (
	// describeBatchSize limits the messages per request, so that the reply fits in one gRPC message.
	describeBatchSize = 250
	// describeTimeout is the timeout for one request. It is short, because operators need the
	// list most when a node or disk hangs.
	describeTimeout = 2 * time.Second
)

// needsDescriptions reports whether a filter may use the fields that describe fills in.
func needsDescriptions(f *api.MessageFilter) bool {
	return f.HasText() || f.Outcome != "" || slices.ContainsFunc([]string{"name", "size", "context"}, func(v string) bool { return strings.Contains(f.Where, v) })
}

// describe adds the name, size and properties to messages that have only their key as a name.
func (v *View) describe(ctx context.Context, messages []api.Message) error {
	return v.describeIf(ctx, messages, isUnnamed)
}

func isUnnamed(m *api.Message) bool { return m.Name == m.Key && m.Context == nil }

// describeIf describes the wanted messages, and adds the time at which they were received.
func (v *View) describeIf(ctx context.Context, messages []api.Message, wanted func(*api.Message) bool) error {
	var incomplete []*api.Message
	for i := range messages {
		if m := &messages[i]; wanted(m) {
			incomplete = append(incomplete, m)
		}
	}
	for some := range slices.Chunk(incomplete, describeBatchSize) {
		request, byID := &peerpb.HistoryRequest{}, map[string]*api.Message{}
		for _, m := range some {
			request.Describe = append(request.Describe, &peerpb.MessageRef{Id: m.ID, Location: m.Location, Key: m.Key})
			byID[m.ID] = m
		}
		within, cancel := context.WithTimeout(ctx, describeTimeout)
		page, err := v.histories(within, request)
		cancel()
		if err != nil {
			v.cfg.Log.Warn("message history is unavailable; listing messages by key", "error", err)
			return ctx.Err()
		}
		for i := range page.Records {
			m, r := byID[page.Records[i].Message], &page.Records[i]
			if m == nil {
				continue
			}
			m.Received = cmp.Or(m.Received, api.Time(r.ReceivedAt()))
			if isUnnamed(m) {
				m.Name, m.Size, m.Context = cmp.Or(r.Name, m.Name), cmp.Or(r.Size, m.Size), v.hideCredentials(r.Context)
			}
		}
	}
	return nil
}

// hideCredentials covers properties that an earlier version recorded, or that were recorded before
// their name was listed. It runs before filters, so that a search cannot reveal a value.
func (v *View) hideCredentials(properties map[string]string) map[string]string {
	if v.cfg.HideCredentials == nil {
		return properties
	}
	return v.cfg.HideCredentials(properties)
}

// describeHere returns a description for each message that this node knows.
func (v *View) describeHere(ctx context.Context, refs []*peerpb.MessageRef) ([]tracking.Record, error) {
	ids := make([]string, len(refs))
	for i, ref := range refs {
		ids[i] = ref.GetId()
	}
	page, err := v.eachStore(func(s *tracking.Store) (tracking.Page, error) {
		records, err := s.Describe(ctx, ids)
		return tracking.Page{Records: records}, err
	})
	if err != nil {
		return nil, err
	}
	records, described := page.Records, map[string]bool{}
	for i := range records {
		described[records[i].Message] = true
	}
	for _, ref := range refs {
		if described[ref.GetId()] || v.cfg.InFlight == nil {
			continue
		}
		if m, ok := v.cfg.InFlight(ref.GetLocation(), ref.GetKey()); ok {
			records = append(records, tracking.Description(ref.GetId(), m.Name, m.Size, m.Context))
		}
	}
	return records, nil
}
