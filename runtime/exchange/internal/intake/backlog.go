package intake

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/google/btree"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	maxLeftNames   = 3
	maxLeftReasons = 10
)

var (
	otherReasons = reasons.Reason{Code: reasons.Other, Text: "other reasons; run fairlead message list"}
	waitsForTurn = reasons.Reason{Code: reasons.Turn, Text: "waiting for their turn"}
)

// backlog tracks a location's undelivered items, and the source entries that the adapter
// excluded from its listings. The cost of a summary does not depend on the number of items.
type backlog struct {
	now   func() time.Time
	items map[string]*backlogItem // by key
	// groups indexes the same items by reason, oldest first. Reasons beyond maxLeftReasons share
	// one group.
	groups   map[reasons.Reason]*btree.BTreeG[*backlogItem]
	reported []*adapterpb.LeftOut_Group
	// staleDoneSince is since when every report has had a file with a stale done file.
	staleDoneSince time.Time
	// earlier holds the items that a previous owner saw and this one has not seen yet.
	earlier map[string]time.Time
	// unlisted holds the entries that the adapter excluded, by name.
	unlisted map[string]unlistedEntry

	unmatched unmatched
	broker    brokerBacklog
}

type backlogItem struct {
	key, name     string
	since, failed time.Time
	why, group    reasons.Reason
	// reads has the consecutive failed reads, including those that never lead to a suspension.
	reads failedReads
}

func olderFirst(a, b *backlogItem) bool {
	return cmp.Or(a.since.Compare(b.since), cmp.Compare(a.key, b.key)) < 0
}

// add tracks an item that is listed or stored, and not delivered.
func (l *backlog) add(key string, item *adapterpb.Item) *backlogItem {
	if i := l.items[key]; i != nil {
		return i
	}
	return l.addSince(key, item, l.now())
}

// addSince is like add, for an item that has been waiting at least since the given time.
func (l *backlog) addSince(key string, item *adapterpb.Item, since time.Time) *backlogItem {
	if earlier, ok := l.earlier[key]; ok && earlier.Before(since) {
		since = earlier
	}
	delete(l.earlier, key)
	i := l.items[key]
	switch {
	case i == nil:
		i = &backlogItem{key: key, name: items.Name(item)}
		l.items[key] = i
	case since.Before(i.since):
		l.groups[i.group].Delete(i)
	default:
		return i
	}
	i.since = since
	l.addToGroup(i)
	return i
}

// setReason records why an item has not been delivered.
func (l *backlog) setReason(i *backlogItem, why reasons.Reason) {
	if why.Code == reasons.Unreadable {
		i.reads = i.reads.add(l.now())
	} else {
		i.reads = failedReads{}
	}
	if i.why != why {
		l.groups[i.group].Delete(i)
		i.why = why
		l.addToGroup(i)
	}
}

// clearReason removes an item's reason if it has one of the codes.
func (l *backlog) clearReason(key string, codes ...string) {
	if i := l.items[key]; i != nil && slices.Contains(codes, i.why.Code) {
		l.setReason(i, reasons.Reason{})
	}
}

func (l *backlog) addToGroup(i *backlogItem) {
	i.group = cmp.Or(i.why, waitsForTurn)
	if l.groups[i.group] == nil {
		for reason, group := range l.groups { // empty groups make room
			if group.Len() == 0 {
				delete(l.groups, reason)
			}
		}
		if len(l.groups) >= maxLeftReasons {
			i.group = otherReasons
		}
	}
	group := l.groups[i.group]
	if group == nil {
		group = btree.NewG(32, olderFirst)
		l.groups[i.group] = group
	}
	group.ReplaceOrInsert(i)
}

func (l *backlog) remove(key string) {
	if i := l.items[key]; i != nil {
		l.groups[i.group].Delete(i)
		delete(l.items, key)
	}
}

func (l *backlog) dropMissing(there func(key string) bool) {
	for key := range l.items {
		if !there(key) {
			l.remove(key)
		}
	}
}

// forget drops all items, which resets their waiting times.
func (l *backlog) forget() {
	clear(l.items)
	clear(l.groups)
	clear(l.earlier)
}

// isDecided reports whether an item is delivered or suspended. Suspended items are counted
// separately from the backlog.
func isDecided(k *knownItem) bool {
	if k == nil {
		return false
	}
	state := k.fate.GetState()
	return state != pb.Fate_UNKNOWN && state != pb.Fate_INTENDED
}

// summary groups the undelivered items by reason, oldest first.
func (l *backlog) summary() (all []apitypes.Left) {
	for reason, group := range l.groups {
		left := apitypes.Left{Reason: reason.Text, Code: reason.Code, Subject: reason.Subject, Count: group.Len()}
		group.Ascend(func(i *backlogItem) bool {
			if left.Names == nil {
				left.Since = i.since.UTC()
			}
			left.Late = left.Late || l.isLate(i)
			left.Names = append(left.Names, i.name)
			return len(left.Names) < maxLeftNames
		})
		if left.Count > 0 {
			all = append(all, left)
		}
	}
	for _, g := range l.reported {
		left := describeGroup(g)
		left.Late = l.isGroupLate(g)
		all = append(all, l.unmatched.split(left, unmatchedNames(g))...)
	}
	slices.SortFunc(all, func(a, b apitypes.Left) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Reason, b.Reason)) })
	return all
}

// NotPickedUp yields the name and the reason of each item that is at its source, and is no message.
func (m *Machine) NotPickedUp() iter.Seq2[string, string] {
	return func(yield func(name, reason string) bool) {
		for key, i := range m.Backlog.items {
			isMessage := m.flights.has(key) || m.Fates.Of(key) != nil || m.cfg.Store.Has(key)
			if !isMessage && !yield(i.name, cmp.Or(i.why.Text, "waiting for its turn")) {
				return
			}
		}
		for _, g := range m.Backlog.reported {
			names := g.GetAllNames()
			if len(names) == 0 {
				names = g.GetNames()
			}
			for _, name := range names {
				if !yield(name, g.GetReason()) {
					return
				}
			}
		}
	}
}

// WaitingSince returns since when and why an item waits, or the zero time.
func (l *backlog) WaitingSince(key string) (since time.Time, why string) {
	if i := l.items[key]; i != nil {
		return i.since, i.why.Text
	}
	return time.Time{}, ""
}

func describeGroup(g *adapterpb.LeftOut_Group) apitypes.Left {
	return apitypes.Left{
		Reason: g.GetReason(), Code: g.GetCode(), Count: int(g.GetCount()), Names: apitypes.List(g.GetNames()),
		Since: time.UnixMilli(g.GetSinceMs()).UTC(), Unwanted: g.GetUnwanted(),
	}
}
