package view

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// A part has a history of its own, but its delivery state is inside the fate of its item.

// inItem starts the Where of an unfinished part.
const inItem = "a part of message "

// itemKey returns the key of a message's item. A part's key has the part's number appended.
func itemKey(m *api.Message) string {
	if key, ok := chainKey(m.Key, m.ID, m.Context); ok {
		return key
	}
	if i := strings.LastIndex(m.Key, "#"); i >= 0 && m.OpenPart {
		return m.Key[:i]
	}
	return m.Key
}

// addParts adds the ports and the progress of an unfinished item's parts to its message.
func addParts(m *api.Message, f *pb.Fate) {
	m.Pending = f.AwaitedPorts()
	m.Delivered = append(m.Delivered, servedByChain(f)...)
	if m.Reason != "" {
		return
	}
	if parts := f.GetParts(); parts.GetCount() > 0 {
		m.Reason = fmt.Sprintf("%d of %d parts are finished", parts.Finished(), parts.GetCount())
	}
}

// splitItem is the message of an item, with its parts.
type splitItem struct {
	api.Message
	parts *pb.Parts
}

// describeParts corrects the messages that were built from the histories of unfinished parts.
func (x *items) describeParts(messages []api.Message, records []tracking.Record) {
	x.describeResults(messages, records)
	var parents []tracking.Record
	for i := range records {
		r := &records[i]
		if parent, index := pipeline.ParentOf(r.Message, r.Context); parent != "" && r.State != tracking.StateSettled {
			parents = append(parents, tracking.Record{Message: parent, Location: r.Location, Key: strings.TrimSuffix(r.Key, "#"+strconv.Itoa(index+1))})
		}
	}
	if len(parents) == 0 {
		return
	}
	items := map[string]splitItem{}
	for id, i := range x.find(parents) {
		items[id] = splitItem{x.message(i), i.Fate.GetParts()}
	}
	for i := range records {
		if r := &records[i]; r.State != tracking.StateSettled && !responsekey.Is(r.Key) {
			if parent, index := pipeline.ParentOf(r.Message, r.Context); parent != "" {
				items[parent].describePart(&messages[i], index, r.State)
			}
		}
	}
}

// describePart sets the state of a part whose history ends in the given state. The item is zero if
// the ledger no longer has it.
func (item splitItem) describePart(m *api.Message, index int, history string) {
	i := slices.IndexFunc(item.parts.GetOpen(), func(p *pb.OpenPart) bool { return int(p.GetIndex()) == index })
	if i < 0 && index < int(item.parts.GetNext()) {
		m.State = api.MessageSettled
		return
	}
	if item.ID == "" {
		if history == tracking.StateSuspended { // it never continued
			m.State = api.MessageDiscarded
		}
		return
	}
	var fate *pb.Fate
	if i >= 0 {
		fate = item.parts.GetOpen()[i].GetFate()
	}
	switch {
	case fate.GetState() == pb.Fate_DELIVERED:
		m.State = api.MessageSettled
	case item.State == api.MessageDiscarded, item.State == api.MessageSettled:
		m.State = api.MessageDiscarded
	default:
		m.State, m.Pending, m.Where = item.State, fate.GetPending(), inItem+item.ID
		m.OpenPart = true
		m.Node = cmp.Or(item.Node, m.Node)
		if fate.GetState() == pb.Fate_SUSPENDED {
			m.State = api.MessageSuspended
			setReason(m, fate.Suspension())
		}
	}
}

// explainUnknown returns why a command skips an ID that no item has. split has the IDs of the
// unfinished items that have parts.
func explainUnknown(id string, split []string) string {
	for _, item := range split {
		if pipeline.IsPartID(id, item) {
			return "it is a part of message " + item + "; use that ID, which applies to all unfinished parts"
		}
	}
	return "not found in the ledger; it may already be settled"
}
