package view

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/lib/search"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/eventtext"
	"github.com/fairlead-io/fairlead/runtime/internal/historypages"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Messages implements api.Exchange.
func (v *View) Messages(ctx context.Context, f api.MessageFilter) (*api.MessageList, error) {
	matcher, err := f.Matcher()
	if err != nil {
		return nil, err
	}
	filter, x := &matcher.Filter, v.items()
	s, seen := &selection{matcher: matcher}, map[string]bool{}
	if filter.History {
		if s, seen, err = v.withHistory(ctx, matcher, x); err != nil {
			return nil, err
		}
		if err := v.addChecksumGap(ctx, *filter, s.coverage); err != nil {
			return nil, err
		}
	}
	// A message moves from its store to the ledger, so this order cannot miss it.
	unlisted, err := x.selectFromStores(ctx, s, seen)
	if err != nil {
		return nil, err
	}
	if err := x.selectFromLedger(ctx, s, seen); err != nil {
		return nil, err
	}
	s.cut()
	if !needsDescriptions(filter) {
		if err := v.describe(ctx, s.found); err != nil {
			return nil, err
		}
	}
	x.addLedgerOutcomes(ctx, s.found)
	for i := range s.found {
		summarize(&s.found[i])
	}
	list := &api.MessageList{Messages: s.found, Truncated: s.more, Coverage: s.coverage, Warnings: s.warnings}
	atSources := v.nameItemsAtSources(ctx, filter)
	list.Warnings = append(list.Warnings, atSources...)
	if len(s.found)+len(atSources) == 0 {
		list.Warnings = slices.Concat(s.warnings, v.explainNames(ctx, filter), explainUnlisted(ctx, filter, unlisted), v.explainWaiting(ctx, filter))
	}
	if len(s.found) > 0 {
		list.Warnings = append(list.Warnings, v.explainOmitted(ctx, filter)...)
	}
	return list, nil
}

// selectFromLedger adds the ledger's matching messages to s, except those with an ID in skip.
func (x *items) selectFromLedger(ctx context.Context, s *selection, skip map[string]bool) error {
	filter := &s.matcher.Filter
	describe, batchSize := needsDescriptions(filter), 1
	if describe {
		batchSize = describeBatchSize
	}
	var batch []api.Message
	looked, matched := 0, 0
	offer := func() error {
		if describe {
			if err := x.v.describe(ctx, batch); err != nil {
				return err
			}
		}
		if filter.Outcome != "" {
			x.addLedgerOutcomes(ctx, batch)
		}
		if filter.Port != "" {
			x.addRenamedPorts(ctx, batch)
		}
		for i := range batch {
			if ok, err := s.add(batch[i]); err != nil {
				return err
			} else if ok {
				matched++
			}
		}
		batch = batch[:0]
		return nil
	}
	candidates, inOrder := x.candidates(filter)
	for i := range candidates {
		if looked++; looked%1000 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if outside(filter, i.SinceMs) || x.skips(filter, i) || skip[i.Fate.GetMessageId()] {
			continue
		}
		if batch = append(batch, x.message(i)); len(batch) < batchSize {
			continue
		}
		if err := offer(); err != nil || inOrder && matched > filter.Limit {
			return err
		}
	}
	return offer()
}

// requestOf returns the part of a filter that the nodes apply to their histories.
func requestOf(f *api.MessageFilter) *peerpb.HistoryRequest {
	r := &peerpb.HistoryRequest{Location: f.Location, StepKind: f.Notice, Text: strings.ToValidUTF8(f.Text, "\ufffd")}
	r.IdPrefix = strings.ToValidUTF8(f.ID, "\ufffd")
	words := strings.ToValidUTF8(f.SHA256+" "+f.Search, "\ufffd") // a checksum is a field like any other
	if len(search.Parse(words).Literals()) > 0 {
		r.Search = strings.TrimPrefix(words, " ")
	}
	if f.Application != "" {
		r.Applications = strings.Split(strings.ToValidUTF8(f.Application, "\ufffd"), ",")
	}
	if len(f.ID) == messageIDLen {
		r.Message = f.ID
	}
	if !f.Since.IsZero() {
		r.SinceNs = f.Since.UnixNano()
	}
	if !f.Until.IsZero() {
		r.UntilNs = f.Until.UnixNano()
	}
	return r
}

// historyGrowth is the factor by which a repeated history query asks for more records.
const historyGrowth = 8

// withHistory returns the matching messages in the nodes' histories, merged with their state in the
// ledger, and the IDs of all messages that it examined. The nodes apply only a part of the filter,
// so it asks them for more records while too few match.
func (v *View) withHistory(ctx context.Context, matcher *api.MessageMatcher, x *items) (s *selection, seen map[string]bool, err error) {
	f := &matcher.Filter
	r := requestOf(f)
	q := historypages.QueryOf(r)
	inHistory, err := newHistoryMatcher(*f, v.renames())
	if err != nil {
		return nil, nil, err
	}
	for limit := f.Limit + 1; ; limit *= historyGrowth {
		r.Limit = int32(min(limit, tracking.MaxLimit))
		page, err := v.wholeHistories(ctx, r)
		if err != nil {
			return nil, nil, err
		}
		noticed := slices.DeleteFunc(x.noticedOnly(page.Records), func(r tracking.Record) bool { return !selectsLocation(f.Location, nil, r.Location) })
		records := slices.Concat(page.Records, noticed)
		s, seen = &selection{matcher: matcher, newest: true, more: !page.Horizon.IsZero(), coverage: v.coverageOf(f, &page)}, map[string]bool{}
		certain := 0 // matches that no omitted record can precede
		for i, m := range x.messagesOf(ctx, f, records) {
			seen[m.ID] = true
			ok, err := inHistory.matches(m, &records[i])
			if err != nil {
				return nil, nil, err
			}
			if !ok {
				continue
			}
			s.keep(m)
			if !q.Position(&records[i]).Before(page.Horizon) {
				certain++
			}
		}
		if page.Horizon.IsZero() || certain >= f.Limit {
			return s, seen, nil
		}
		if limit >= tracking.MaxLimit {
			s.warnings = []string{"this list stopped searching at " + formatTime(page.Horizon) +
				", so older matches may be missing; select a location or an earlier period, or export the search as CSV"}
			return s, seen, nil
		}
	}
}

// messagesOf returns the message of each record, with its state in the ledger.
func (x *items) messagesOf(ctx context.Context, f *api.MessageFilter, records []tracking.Record) []api.Message {
	return x.messagesWith(ctx, f, records, x.find(records))
}

// messagesWith is messagesOf with the ledger's items, by message ID.
func (x *items) messagesWith(ctx context.Context, f *api.MessageFilter, records []tracking.Record, known map[string]ledger.Item) []api.Message {
	x.addProof(ctx, records, known)
	all := make([]api.Message, len(records))
	for i := range records {
		m := x.fromHistory(&records[i])
		if item, ok := known[m.ID]; ok && !x.listsAsSettled(f, item) {
			m = x.message(item)
		} else if ok {
			m.Record = item.Record
			if m.State != api.MessageDiscarded {
				m.State = api.MessageSettled
			}
		}
		x.enrich(&m, &records[i])
		all[i] = m
	}
	x.describeParts(all, records)
	x.resolveUnknown(ctx, all, records)
	x.addOutcomes(ctx, all, records)
	return all
}

// listsAsSettled reports whether a fate proves that its message is finished. An item that stays at
// its source never gets beyond delivered, so a filter for settled messages selects it too.
func (x *items) listsAsSettled(f *api.MessageFilter, i ledger.Item) bool {
	state := i.Fate.GetState()
	if state == pb.Fate_DELIVERED && f.State == api.MessageSettled {
		// Only such items have a likeness, but version 0.1.0 recorded none.
		return i.Fate.GetLikeness() != 0 || x.record(i.Record).location.Endpoint["after_delivery"] == "keep"
	}
	return state == pb.Fate_SETTLED
}

// messageIDLen is the length of a message ID.
const messageIDLen = 36

// fromHistory describes a message that has no fate in the ledger.
func (x *items) fromHistory(r *tracking.Record) api.Message {
	return api.Message{ID: r.Message, Location: r.Location, Key: r.Key, State: stateOf(r), Since: lastChange(r), Notices: x.noticesOf(r.Message)}
}

// lastChange returns the time of a message's last step. Resending or acknowledging it changes nothing.
func lastChange(r *tracking.Record) time.Time {
	for _, st := range slices.Backward(r.Steps) {
		if !isResendStep(st.Kind) && st.Kind != apitypes.StepAcknowledged {
			return st.At.UTC()
		}
	}
	return r.Last.UTC()
}

// enrich adds the details from a message's history.
func (x *items) enrich(m *api.Message, r *tracking.Record) {
	m.Name, m.Size = cmp.Or(r.Name, m.Name, m.Key), cmp.Or(r.Size, m.Size)
	if properties := r.Properties(); len(properties) > 0 {
		m.Context = x.v.hideCredentials(properties)
		m.ReceivedContext = x.v.hideCredentials(r.Context)
	}
	noted := len(m.Attempts) == 0
	for _, st := range r.Steps {
		at := st.At.UTC()
		switch st.Kind {
		case tracking.Received:
			if m.Received == nil {
				m.Received = &at
			}
			m.VersionOf = cmp.Or(m.VersionOf, st.VersionOf)
			if st.Parts != nil { // a row can be edited before it is sent
				m.Parts = st.Parts
			}
		case tracking.Settled:
			m.Settled = &at
		case tracking.Failed:
			if noted {
				m.Attempts = append(m.Attempts, api.Attempt{At: at, Port: st.Port, Error: st.Text})
			}
		case tracking.Sent:
			// A port is pending until the ledger has its confirmation, even if the history is ahead.
			if !slices.Contains(m.Delivered, st.Port) && !slices.Contains(m.Pending, st.Port) {
				m.Delivered = append(m.Delivered, st.Port)
			}
		}
		addNoticeStep(m, &st)
		m.Node = cmp.Or(m.Node, st.Node)
		m.History = append(m.History, x.v.stepOf(&st))
	}
}

func (v *View) stepOf(e *tracking.Entry) api.Step {
	step := api.Step{At: e.At.UTC(), Kind: e.Kind, Node: e.Node, Port: e.Port, Text: e.Text, Size: e.Size, Attempt: e.Attempt}
	if name, ok := strings.CutPrefix(e.Text, tracking.WrittenPrefix); ok && e.Kind == tracking.Sent {
		step.Written = name
	}
	step.Counts = e.Counts
	if e.Kind == tracking.Counted && e.Counts == nil {
		step.Counts = eventtext.CountsOf(e.Text)
	}
	if e.Kind == tracking.Processed {
		var pairs []string
		for name, value := range v.hideCredentials(e.Context) {
			pairs = append(pairs, name+"="+value)
		}
		slices.Sort(pairs)
		step.Text = strings.Join(pairs, ", ")
	}
	return step
}

// Message implements api.Exchange.
func (v *View) Message(ctx context.Context, id string) (*api.Message, error) {
	page, err := v.histories(ctx, &peerpb.HistoryRequest{Message: id, Limit: tracking.MaxLimit})
	if err != nil {
		return nil, err
	}
	x, records := v.items(), page.Records
	if len(records) == 0 {
		records = slices.DeleteFunc(x.noticedOnly(nil), func(r tracking.Record) bool { return r.Message != id })
	}
	if len(records) == 0 {
		records = x.proven(ctx, []tracking.Record{{Message: id}})
	}
	var unlisted []string
	if len(records) == 0 {
		var waiting map[string]*api.Message
		if waiting, unlisted = x.findStored(ctx, id); waiting[id] != nil {
			linkOriginal(waiting[id])
			return waiting[id], nil
		}
	}
	item, known := x.withID(id, records)
	if !known && len(records) == 0 {
		lacks := ""
		if c := v.coverageOf(&api.MessageFilter{Application: strings.Join(api.ApplicationsWith(ctx, appname.View).Names, ",")}, &page); !c.Complete {
			lacks = "; " + c.Summary()
		}
		for _, warning := range explainUnlisted(ctx, &api.MessageFilter{}, unlisted) {
			lacks += "; " + warning
		}
		return nil, api.NotFound("message %s not found in the ledger, the journal or the history of any reachable node%s", id, lacks)
	}
	var one []api.Message
	switch {
	case len(records) == 0:
		one = []api.Message{x.message(item)}
		x.addOutcomes(ctx, one, []tracking.Record{{}})
	case known:
		one = x.messagesWith(ctx, &api.MessageFilter{}, records[:1], map[string]ledger.Item{id: item})
	default:
		one = x.messagesWith(ctx, &api.MessageFilter{}, records[:1], nil)
	}
	if err := v.describe(ctx, one); err != nil {
		return nil, err
	}
	noteEarlierReason(&one[0])
	v.noteReplacement(ctx, &one[0])
	linkOriginal(&one[0])
	linkCorrection(&one[0], item.Fate)
	if len(records) > 0 {
		x.linkCopies(ctx, &one[0], &records[0])
	}
	return &one[0], nil
}

// Selected returns the messages that a command selects, and the skipped ones with the reasons.
func (v *View) Selected(ctx context.Context, o api.MessageCommand) (chosen []api.Message, skipped []api.SkippedMessage, err error) {
	if o.Filter != nil {
		f := *o.Filter
		f.Limit = api.MaxMessages
		list, err := v.Messages(ctx, f)
		if err != nil {
			return nil, nil, err
		}
		return slices.DeleteFunc(list.Messages, func(m api.Message) bool { return m.OpenPart }), nil, nil
	}
	byID, x := map[string]api.Message{}, v.items()
	for _, id := range o.IDs {
		byID[id] = api.Message{}
	}
	var split []string
	chainOf := map[string]string{}
	for i := range x.all() {
		if state := i.Fate.GetState(); (state == pb.Fate_INTENDED || state == pb.Fate_SUSPENDED) && i.Fate.GetParts().IsSplit() {
			split = append(split, i.Fate.GetMessageId())
		}
		for id := range openResults(i.Fate) {
			if _, named := byID[id]; named && isOneChain(i.Fate) {
				byID[id] = x.message(i)
			} else if named {
				chainOf[id] = i.Fate.GetMessageId()
			}
		}
		if _, named := byID[i.Fate.GetMessageId()]; named && !x.skips(&api.MessageFilter{State: api.MessageDelivered}, i) {
			byID[i.Fate.GetMessageId()] = x.message(i)
		}
	}
	waiting, _ := x.findStored(ctx, slices.DeleteFunc(slices.Clone(o.IDs), func(id string) bool { return byID[id].ID != "" })...)
	for _, id := range o.IDs {
		switch m := byID[id]; {
		case waiting[id] != nil && api.ApplicationsWith(ctx, appname.View).Owns(waiting[id].Location):
			skipped = append(skipped, api.SkippedMessage{ID: id, Reason: reasonNotStarted})
		case chainOf[id] != "":
			skipped = append(skipped, api.SkippedMessage{ID: id, Reason: "it is a result of message " + chainOf[id] + "; use that ID, which applies to its whole chain"})
		case m.ID == "":
			skipped = append(skipped, api.SkippedMessage{ID: id, Reason: explainUnknown(id, split)})
		case m.State != api.MessageSuspended && m.State != api.MessageInFlight && m.State != api.MessageInDoubt && !m.Former:
			skipped = append(skipped, api.SkippedMessage{ID: id, Reason: "it is already " + m.State})
		default:
			chosen = append(chosen, m)
		}
	}
	return chosen, skipped, nil
}
