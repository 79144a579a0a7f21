package ledger

import (
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// VersionOfAlertUpdates is the first version that records an alert's applications and revisions.
const VersionOfAlertUpdates = 7

const (
	// maxAlerts is the maximum number of alerts that the ledger stores.
	maxAlerts = 1000
	// resolvedAlertRetention is how long a resolved alert is retained while its notification is
	// pending.
	resolvedAlertRetention = 24 * time.Hour
	// maxWaiting is the maximum number of items per record whose waiting time is stored.
	maxWaiting = 100
	// notifyClaimTTL is how long a node has to send a notification before another node may send it.
	notifyClaimTTL = 2 * time.Minute
)

// setExpectations stores the arrivals that a new deployment's locations expect. An unchanged
// expectation retains its arrival count, even if the location was renamed. inherited maps
// locations to their records.
func (m *Machine) setExpectations(d *pb.Deploy, inherited map[string]string) {
	if m.s.Version < VersionOfAttention {
		return
	}
	before := m.s.Expecting
	m.s.Expecting = map[string]*pb.Expecting{}
	for location, e := range before {
		if appname.Of(location) != ApplicationOf(d) {
			m.s.Expecting[location] = e
		}
	}
	for _, location := range sortedKeys(d.GetExpected()) {
		was := before[location]
		if former := m.s.Records[inherited[location]].GetLocation(); was == nil && appname.Of(former) == ApplicationOf(d) {
			was = before[former]
		}
		now := &pb.Expecting{ByText: map[string]*pb.Expected{}}
		for _, text := range d.Expected[location].GetTexts() {
			now.ByText[text] = was.GetByText()[text]
			if now.ByText[text] == nil {
				now.ByText[text] = &pb.Expected{SinceMs: m.at}
			}
		}
		m.s.Expecting[location] = now
	}
}

// arrived counts the expected items that have arrived and records which items are waiting. The
// command needs no epoch: an arrival is a fact no matter which node reports it, and reports are
// idempotent.
func (m *Machine) arrived(a *pb.Arrived) error {
	for _, x := range a.GetArrivals() {
		if r := m.s.Records[x.GetRecord()]; r != nil && r.TakenMs == 0 {
			r.TakenMs = m.at
		}
		e := m.s.Expecting[x.GetLocation()].GetByText()[x.GetExpectation()]
		switch {
		case e == nil || x.GetPeriodMs() < e.PeriodMs: // no longer expected, or from an earlier period
		case x.GetPeriodMs() > e.PeriodMs:
			e.EarlierMs = e.PeriodMs
			e.EarlierCount = e.Count
			e.PeriodMs = x.GetPeriodMs()
			e.Count = x.GetCount()
		default:
			e.Count = max(e.Count, x.GetCount())
		}
	}
	for _, w := range a.GetWaiting() {
		if r := m.s.Records[w.GetRecord()]; r != nil {
			r.Waiting = w.GetItems()[:min(len(w.GetItems()), maxWaiting)]
		}
	}
	return nil
}

// updateAlerts raises and resolves alerts, and adds an event for each.
func (m *Machine) updateAlerts(a *pb.Attend) error {
	for _, c := range a.GetBegin() {
		if c.GetKey() == "" {
			return fmt.Errorf("%w: alert has no key", ErrIllegal)
		}
	}
	if t := a.GetTelling(); t != nil {
		if err := m.recordNotification(t); err != nil {
			return err
		}
	}
	for _, c := range a.GetBegin() {
		m.raiseAlert(c)
	}
	for _, key := range a.GetEnd() {
		c := m.s.Concerns[key]
		if c == nil || c.EndedMs != 0 {
			continue
		}
		m.itemEvent(&pb.Event{Kind: "attention-over", Subject: aboutAlert(c), GapMs: -1, Text: c.Text, Applications: c.Applications})
		c.EndedMs = m.at
		m.pruneAlert(c)
	}
	for _, key := range sortedKeys(m.s.Concerns) { // drop resolved alerts whose notification has failed for too long
		if c := m.s.Concerns[key]; c.EndedMs != 0 && m.at-c.EndedMs > resolvedAlertRetention.Milliseconds() {
			delete(m.s.Concerns, key)
		}
	}
	return nil
}

// raiseAlert records a new alert, or updates an open one.
func (m *Machine) raiseAlert(c *pb.Concern) {
	was := m.s.Concerns[c.Key]
	if was == nil && len(m.s.Concerns) >= maxAlerts {
		return
	}
	if m.s.Concerns == nil {
		m.s.Concerns = map[string]*pb.Concern{}
	}
	now := &pb.Concern{Key: c.Key, Kind: c.Kind, Name: c.Name, Text: c.Text, SinceMs: c.SinceMs, Told: was.GetTold()}
	if m.s.Version >= VersionOfAlertUpdates {
		now.Applications = c.Applications
		now.Type = c.Type
		now.Muted = c.Muted
		now.LastFailureMs = max(c.LastFailureMs, was.GetLastFailureMs())
		now.Revision = nextRevision(was, now)
	}
	m.s.Concerns[c.Key] = now
	if was == nil || was.EndedMs != 0 {
		m.itemEvent(&pb.Event{Kind: "attention-needed", Subject: aboutAlert(now), GapMs: -1, Text: c.Text, Applications: now.Applications})
	}
}

// nextRevision increases an alert's revision if something new has failed, or its mute has ended.
func nextRevision(was, now *pb.Concern) uint64 {
	if was == nil {
		return 0
	}
	unmuted := was.Muted && !now.Muted
	if unmuted || now.LastFailureMs > was.LastFailureMs {
		return was.Revision + 1
	}
	return was.Revision
}

// pruneAlert removes a resolved alert, unless its resolution has yet to be notified.
func (m *Machine) pruneAlert(c *pb.Concern) {
	if c.EndedMs == 0 {
		return
	}
	for _, told := range c.Told {
		if told.GetBegun() || !told.GetReleased() {
			return
		}
	}
	delete(m.s.Concerns, c.Key)
}

// recordNotification records that a node has claimed, sent or released some notifications.
// t.Way is the notification channel; t.Begun and t.Over are the raised and the resolved alerts. A
// node claims a notification before it sends it, so that two nodes do not both send it.
func (m *Machine) recordNotification(t *pb.Telling) error {
	keys := slices.Concat(t.GetBegun(), t.GetOver())
	for _, key := range keys {
		notification := m.s.Concerns[key].GetTold()[t.GetWay()]
		claimant := notification.GetTeller()
		if t.GetDone() || claimant == t.GetNode() {
			continue
		}
		claimExpired := m.at-notification.GetTellerMs() >= notifyClaimTTL.Milliseconds()
		if claimant != "" && !claimExpired {
			return fmt.Errorf("notification for %s via %s is already claimed by %s: %w", key, t.GetWay(), claimant, ErrStale)
		}
	}
	for _, key := range keys {
		c := m.s.Concerns[key]
		if c == nil {
			continue
		}
		if c.Told == nil {
			c.Told = map[string]*pb.Told{}
		}
		switch {
		case !t.GetDone():
			c.Told[t.GetWay()] = m.afterClaim(c.Told[t.GetWay()], t)
		case slices.Contains(t.GetOver(), key):
			delete(c.Told, t.GetWay())
		default:
			c.Told[t.GetWay()] = m.afterSend(c.Told[t.GetWay()], t, key)
		}
		m.pruneAlert(c)
	}
	return nil
}

// afterClaim returns the state of a notification that a node has claimed or released.
func (m *Machine) afterClaim(was *pb.Told, t *pb.Telling) *pb.Told {
	now := &pb.Told{
		Begun: was.GetBegun(), Revision: was.GetRevision(), SentMs: was.GetSentMs(),
		Recipients: was.GetRecipients(), Updates: was.GetUpdates(),
	}
	now.Released = t.GetReleased() && m.s.Version >= VersionOfAlertUpdates
	if !now.Released {
		now.Teller = t.GetNode()
		now.TellerMs = m.at
	}
	return now
}

// afterSend returns the state of a notification that a node has sent for an open alert.
func (m *Machine) afterSend(was *pb.Told, t *pb.Telling, key string) *pb.Told {
	if m.s.Version < VersionOfAlertUpdates {
		return &pb.Told{Begun: true}
	}
	now := &pb.Told{Begun: true, Revision: t.GetRevisions()[key], SentMs: m.at, Recipients: t.GetRecipients()}
	if was.GetBegun() {
		now.Updates = was.GetUpdates() + 1
	}
	return now
}
