package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// fates applies a batch of fate changes atomically. This is where former owners are fenced: a
// batch has no effect unless it carries the group's current epoch, regardless of which node sent
// it or how late it arrives.
func (m *Machine) fates(b *pb.FateBatch) error {
	if b.GetGroup() == "" && m.s.Version >= VersionOfSharing {
		return m.sharedFates(b)
	}
	g := m.s.Groups[b.GetGroup()]
	if !isCurrentTenure(g, b.GetIncarnation(), b.GetEpoch()) || m.live(b.GetIncarnation()) == nil {
		return fmt.Errorf("update fates of group %q at epoch %d: %w", b.GetGroup(), b.GetEpoch(), ErrFenced)
	}
	items := len(b.GetChanges())
	for _, c := range b.GetChanges() {
		items += len(c.GetMore().GetKeys())
	}
	batch := groupBatch{m: m, group: g, index: make(map[item]int, items), changed: make([]changedFate, 0, items)}
	for _, c := range b.GetChanges() {
		if err := batch.check(c); err != nil {
			return err
		}
		if err := batch.add(c); err != nil {
			return err
		}
	}
	for _, c := range batch.changed {
		m.setFate(c.record, c.key, c.fate)
	}
	m.recordEffects(g, b.GetChanges())
	return nil
}

// groupBatch collects the effects of a group's batch, so that a rejected batch has none.
type groupBatch struct {
	m       *Machine
	group   *pb.Group
	changed []changedFate
	index   map[item]int // into changed
}

type changedFate struct {
	item
	fate *pb.Fate
}

// check runs the checks that are the same for all items of a change.
func (b *groupBatch) check(c *pb.FateChange) error {
	// If another group holds the location, this group's owner has not applied the latest
	// deployment yet.
	location := b.m.locationOf(c.GetLocation())
	holder := b.m.s.Holders[location]
	heldByOther := holder != "" && holder != b.group.Name
	if heldByOther && !b.m.readLast(b.group.Name, c.GetLocation()) {
		return fmt.Errorf("location %q belongs to group %q, not %q: %w", location, holder, b.group.Name, ErrFenced)
	}
	if b.m.s.Version < VersionOfProgress && needsVersionOfProgress(c) {
		return fmt.Errorf("%w: change of kind %T", ErrUnknown, c.GetChange())
	}
	if err := b.m.checkRun(c); err != nil {
		return err
	}
	return b.m.checkCheckpoint(c)
}

// add computes the next fate of each item of a change.
func (b *groupBatch) add(c *pb.FateChange) error {
	m := b.m
	var last transition
	for key, messageID := range runItems(c) {
		at := b.indexOf(item{c.GetLocation(), key})
		now := b.changed[at].fate
		if next, ok := last.repeat(now, c, messageID); ok {
			b.changed[at].fate = next
			continue
		}
		if t := c.GetTakeOver(); t != nil && now == nil {
			if err := m.checkTakeOver(b.group.Name, key, t); err != nil {
				return err
			}
			// The fate leaves its old record in the same batch, so two locations never both have it.
			from := b.indexOf(item{t.GetFrom(), key})
			b.changed[from].fate = nil
		}
		next, err := NextFate(now, m.withoutNewFields(now, forMessage(c, messageID)), b.group.Epoch, m.at)
		if err != nil {
			return fmt.Errorf("location %q, item %q: %w", m.locationOf(c.GetLocation()), key, err)
		}
		if next != nil && m.s.Version < VersionOfRecords {
			next.Suspensions = 0 // nodes of earlier versions do not count them
		}
		m.keepSuspensionTime(now, next)
		b.changed[at].fate = next
		last = transition{from: now, to: next}
	}
	return nil
}

// indexOf returns an item's index in changed. A new entry starts with the stored fate.
func (b *groupBatch) indexOf(id item) int {
	at, ok := b.index[id]
	if !ok {
		at = len(b.changed)
		b.index[id] = at
		b.changed = append(b.changed, changedFate{id, b.m.s.Locations[id.record].GetFates()[id.key]})
	}
	return at
}

// needsVersionOfProgress reports whether a change has a kind or a field that replicas before
// VersionOfProgress cannot apply, and that cannot simply be dropped.
func needsVersionOfProgress(c *pb.FateChange) bool {
	switch k := c.GetChange().(type) {
	case *pb.FateChange_Progress:
		return k.Progress != nil
	case *pb.FateChange_Notice:
		return k.Notice != nil
	case *pb.FateChange_Poll:
		return k.Poll != nil
	case *pb.FateChange_Parts:
		return k.Parts != nil
	case *pb.FateChange_Acknowledged:
		return k.Acknowledged != nil
	case *pb.FateChange_Redirect:
		return k.Redirect.GetFailure() != nil
	case *pb.FateChange_Suspend:
		return k.Suspend.GetOutstanding()
	case *pb.FateChange_Intend:
		return usesSteps(k.Intend) || k.Intend.GetRequest() != nil
	}
	return false
}

// recordEffects records the events, notices, polls and numbers of a group's applied changes.
func (m *Machine) recordEffects(g *pb.Group, changes []*pb.FateChange) {
	m.applyDraws(changes)
	for _, c := range changes {
		if s := c.GetSuspend(); s != nil {
			id := m.s.Locations[c.GetLocation()].GetFates()[c.GetKey()].GetMessageId()
			m.itemEvent(&pb.Event{Kind: "item-suspended", Group: g.Name, Epoch: g.Epoch, GapMs: -1,
				Subject: aboutMessage(m.locationOf(c.GetLocation()), id),
				Text:    fmt.Sprintf("location %s, %s: %s", m.locationOf(c.GetLocation()), m.describeItem(c), s.GetReason())})
		}
		if r := m.s.Records[c.GetLocation()]; r != nil && c.GetPoll() != nil {
			r.Poll = c.GetPoll()
		}
		m.saveCheckpoint(c)
		if n := c.GetNotice(); n != nil {
			m.recordNotice(c)
			port := ", port " + n.GetPort()
			if n.GetPort() == "" && m.s.Version >= VersionOfDigests { // older nodes must store the same text
				port = ""
			}
			m.itemEvent(&pb.Event{Kind: n.GetKind(), Group: g.Name, Epoch: g.Epoch, GapMs: -1,
				Subject: aboutMessage(m.locationOf(c.GetLocation()), n.GetMessageId()),
				Text:    fmt.Sprintf("location %s, message %s (%s)%s: %s", m.locationOf(c.GetLocation()), n.GetMessageId(), n.GetName(), port, n.GetText())})
		}
	}
}

// VersionOfDigests is the first version in which a fate's content hash may be an adapter's digest.
const VersionOfDigests = 6

// versionOfFormerReaders is the first version in which readLast applies.
const versionOfFormerReaders = 5

// readLast reports whether a record is no longer deployed, and a group was the last to read it.
// That group may finish its items in flight, even if a location of another group has taken over
// the record's location name.
func (m *Machine) readLast(group, key string) bool {
	if m.s.Version < versionOfFormerReaders || !m.former(key) {
		return false
	}
	r := m.s.Records[key]
	// The deployment that retired the record may also have renamed it.
	names := append([]string{r.Location}, r.Names[max(len(r.Names)-1, 0):]...)
	return slices.ContainsFunc(names, func(name string) bool {
		d := CurrentAt(m.s, appname.Of(name), r.Deployment)
		return d != nil && d.GetLocations()[name] == group
	})
}

// withoutNewFields drops the fields that the cluster's ledger version does not support. Replicas
// would diverge if only the nodes that know a field stored it.
func (m *Machine) withoutNewFields(now *pb.Fate, c *pb.FateChange) *pb.FateChange {
	c = m.withoutDestinations(c)
	i := c.GetIntend()
	s := c.GetSuspend()
	switch {
	case m.s.Version >= VersionOfDeliveryIDs:
	case m.s.Version >= VersionOfProgress:
		if i.GetContent() != 0 && now.GetContent() != 0 {
			c = proto.CloneOf(c)
			c.GetIntend().Content = 0
		}
		if i.GetSeeds() != nil {
			c = proto.CloneOf(c)
			c.GetIntend().Seeds = nil
		}
	case m.s.Version >= VersionOfRecords:
		if i != nil {
			older := &pb.Intend{MessageId: i.MessageId, Ports: i.Ports, OrderKey: i.OrderKey, Likeness: i.Likeness, KeptOn: i.KeptOn}
			if now == nil {
				older.Content = i.Content
			}
			return &pb.FateChange{Change: &pb.FateChange_Intend{Intend: older}}
		}
	case i != nil:
		return &pb.FateChange{Change: &pb.FateChange_Intend{Intend: &pb.Intend{MessageId: i.MessageId, Ports: i.Ports, OrderKey: i.OrderKey}}}
	case len(s.GetMissing()) > 0:
		return &pb.FateChange{Change: &pb.FateChange_Suspend{Suspend: &pb.Suspend{Reason: s.Reason, Name: s.Name, Context: s.Context, Attempts: s.Attempts}}}
	}
	return c
}

// setFate stores an item's fate; nil removes the stored fate.
func (m *Machine) setFate(location, key string, f *pb.Fate) {
	l := m.s.Locations[location]
	was := l.GetFates()[key]
	if f != nil && f != was { // an existing fate may have concurrent readers
		m.interner.intern(f)
	}
	m.fatesDigest ^= m.oldHasher.hash(m.s.Version, location, key, was)
	m.fatesDigest ^= m.newHasher.hash(m.s.Version, location, key, f)
	m.undecided.change(location, key, was, f)
	m.frozen.saveOld(location, key, was)
	m.fateChanges++
	if f.GetState() == pb.Fate_DISCARDED && isUnfinished(was) {
		m.noteDecided(location, key, was, f)
	}
	if f == nil {
		if l != nil {
			delete(l.Fates, key)
			if len(l.Fates) == 0 {
				delete(m.s.Locations, location)
			}
		}
		return
	}
	if l == nil {
		l = &pb.Location{}
		m.s.Locations[location] = l
	}
	if l.Fates == nil { // protobuf decodes an empty map as nil
		l.Fates = map[string]*pb.Fate{}
	}
	l.Fates[key] = f
}

// resumeOrDiscard resumes or discards suspended items on an operator's command. The command carries
// no epoch: it only changes suspended items, which no owner is sending, and the owner sees
// the change in its replica.
func (m *Machine) resumeOrDiscard(o *pb.OrderItems) error {
	kind := "items-resumed"
	text := "resumed by an operator"
	switch o.GetOrder() {
	case pb.OrderItems_RESUME:
		if o.GetPort() != "" {
			text = fmt.Sprintf("redirected to %s by an operator", o.GetPort())
		}
	case pb.OrderItems_DISCARD:
		kind = "items-discarded"
		text = "discarded by an operator"
	default:
		return fmt.Errorf("%w: item command %v", ErrUnknown, o.GetOrder())
	}
	text = cmp.Or(o.GetReason(), text)
	perLocation := map[string][]string{}
	destinations := map[string]map[string]Destination{}
	byOperator := o.GetReason() == "" // only automatic commands give a reason
	plainResume := byOperator && o.GetPort() == ""
	for _, ref := range o.GetItems() {
		now := m.s.Locations[ref.GetLocation()].GetFates()[ref.GetKey()]
		if now.GetMessageId() != ref.GetMessageId() {
			continue // the item is gone, or its key now belongs to another message
		}
		if o.GetOrder() == pb.OrderItems_RESUME && now.GetState() == pb.Fate_SUSPENDED {
			if plainResume && m.s.Version >= versionOfOriginals {
				now = withoutRedirect(now)
			}
			application := appname.Of(m.locationOf(ref.GetLocation()))
			if destinations[application] == nil {
				destinations[application] = PortsOf(m.s).DestinationsOf(application)
			}
			now = atCurrentDestinations(now, destinations[application], o.GetPort())
		}
		next, ok := m.fateAfterCommand(now, o, m.former(ref.GetLocation()))
		if !ok {
			continue
		}
		if next.GetState() != pb.Fate_DISCARDED && o.GetPort() != "" {
			m.noteDecided(ref.GetLocation(), ref.GetKey(), now, next)
		}
		m.setFate(ref.GetLocation(), ref.GetKey(), next)
		name := m.locationOf(ref.GetLocation())
		perLocation[name] = append(perLocation[name], ref.GetMessageId())
	}
	for _, location := range sortedKeys(perLocation) {
		ids := perLocation[location]
		of := ids[0]
		if len(ids) > 1 {
			of = fmt.Sprintf("%s and %d others", of, len(ids)-1)
		}
		m.itemEvent(&pb.Event{Kind: kind, Subject: aboutMessage(location, ids[0]), GapMs: -1,
			Text: fmt.Sprintf("location %s, message %s: %s", location, of, text)})
	}
	return nil
}

// fateAfterCommand returns an item's fate after an operator's command, and whether the command
// applies to the item. Items from a location's former source, including those in flight, can
// only be discarded, because no owner reads that source. The record remembers discarded items
// for as long as a rollback can bring the source back.
func (m *Machine) fateAfterCommand(now *pb.Fate, o *pb.OrderItems, former bool) (next *pb.Fate, ok bool) {
	discard := o.GetOrder() == pb.OrderItems_DISCARD
	applies := now.GetState() == pb.Fate_SUSPENDED
	if former {
		applies = discard && isUnfinished(now)
	}
	if !applies {
		return nil, false
	}
	if discard {
		return discarded(now), true
	}
	next = resumed(now, o.GetPort())
	if m.s.Version >= versionOfOriginals && o.GetPort() != "" {
		applyRedirect(next, now, o.GetPort())
	}
	if m.s.Version < VersionOfRecords {
		changeDetails(next, func(d *pb.FateDetails) { d.Waived = nil })
	}
	// Only an operator may risk a duplicate by resending a message that is in doubt.
	byOperator := o.GetReason() == ""
	if byOperator && m.s.Version >= VersionOfProgress {
		permitResend(next, now)
	}
	if byOperator && m.s.Version >= versionOfGaps {
		permitGap(next)
	}
	return next, true
}
