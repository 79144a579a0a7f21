package view

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// Like a part, the result of a call has a history of its own, but its delivery state is inside the fate
// of its item.

// chainKey returns the key of the item that a result, or a part of one, belongs to.
func chainKey(key, id string, properties map[string]string) (item string, ok bool) {
	item, ok = responsekey.Item(key)
	if !ok {
		return "", false
	}
	if parent, index := pipeline.ParentOf(id, properties); parent != "" {
		item = strings.TrimSuffix(item, "#"+strconv.Itoa(index+1))
	}
	return item, true
}

// openResults iterates over the IDs and fates of an item's unfinished results and their parts. A fate may be nil.
func openResults(item *pb.Fate) iter.Seq2[string, *pb.Fate] {
	return func(yield func(string, *pb.Fate) bool) {
		for f := range item.Tree() {
			for _, r := range f.Results() {
				if !yield(r.GetMessageId(), r.GetFate()) {
					return
				}
				for _, p := range r.GetFate().GetParts().GetOpen() {
					if !yield(pipeline.PartID(r.GetMessageId(), int(p.GetIndex())), p.GetFate()) {
						return
					}
				}
			}
		}
	}
}

// describeResults corrects the messages that were built from the histories of unfinished results.
func (x *items) describeResults(messages []api.Message, records []tracking.Record) {
	var wanted []tracking.Record
	var positions []int
	for i := range records {
		r := &records[i]
		if key, ok := chainKey(r.Key, r.Message, r.Context); ok && r.State != tracking.StateSettled {
			wanted = append(wanted, tracking.Record{Message: r.Context[itemcontext.ItemID], Location: r.Location, Key: key})
			positions = append(positions, i)
		}
	}
	if len(wanted) == 0 {
		return
	}
	chains := map[string]api.Message{}
	open := map[string]*pb.Fate{}
	for id, item := range x.find(wanted) {
		chains[id] = x.message(item)
		maps.Insert(open, openResults(item.Fate))
	}
	for n, i := range positions {
		m := &messages[i]
		item := chains[wanted[n].Message]
		fate, isOpen := open[m.ID]
		switch {
		case isOpen && item.State != api.MessageDiscarded && item.State != api.MessageSettled:
			m.State, m.Pending, m.Where = item.State, fate.AwaitedPorts(), inItem+item.ID
			m.OpenPart = true
			m.Reason = cmp.Or(fate.GetReason(), item.Reason)
			m.Node = cmp.Or(item.Node, m.Node)
		case item.State == api.MessageDiscarded, records[i].State == tracking.StateSuspended: // it never continued
			m.State = api.MessageDiscarded
		}
	}
}

// isOneChain reports whether only one message is left of an item. A command for that result then means the
// same as one for the item.
func isOneChain(item *pb.Fate) bool {
	for f := range item.Tree() {
		open := f.GetParts().GetOpen()
		branches := len(f.Results()) > 0 && len(f.GetPending()) > 1
		unstarted := f.GetParts().GetNext() < f.GetParts().GetCount()
		if branches || unstarted || len(open) > 1 {
			return false
		}
	}
	return true
}

// servedByChain returns the ports of an unfinished chain that have completed a call or have a result.
func servedByChain(f *pb.Fate) (ports []string) {
	for _, port := range f.GetPending() {
		p := f.ProgressAt(port)
		if p.GetState() == pb.Progress_ANSWERED {
			ports = append(ports, port)
		}
		result := p.GetResult().GetFate()
		ports = slices.Concat(ports, result.GetDelivered(), servedByChain(result))
	}
	return ports
}
