package devmode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const (
	// overlap covers the delay until a message appears in the history.
	overlap = 10 * time.Second
	// maxListed is the API's limit.
	maxListed = 10000
	// startGrace is how long hosts may take to start, as after every reload, without a warning.
	startGrace   = 5 * time.Second
	hostStarting = "host-starting"
	// nodeStarting is reported while the queue server starts.
	nodeStarting = "node-suspect"
)

// feed prints changes of messages and alerts. After an error, the next round catches up.
type feed struct {
	client *api.Client
	print  Printer
	// started excludes the messages that earlier runs have finished.
	started, listed time.Time
	// messages has the recent and the unfinished messages, by ID.
	messages  map[string]progress
	truncated bool
	// alerts has the titles of the current alerts, by key.
	alerts map[string]string
	// skipped has the reported items that their locations still exclude.
	skipped map[string]bool
	// startingSince is when hosts were first seen starting, or zero if none is.
	startingSince time.Time
}

// progress is what was last reported about a message.
type progress struct{ kind, reason string }

func newFeed(client *api.Client, p Printer) *feed {
	return &feed{client: client, print: p, started: time.Now(), messages: map[string]progress{}}
}

func (f *feed) reportMessages(ctx context.Context) {
	start, now, truncated := time.Now(), map[string]progress{}, false
	since := f.listed.Add(-overlap)
	if since.Before(f.started) {
		since = f.started
	}
	for _, filter := range []api.MessageFilter{{Limit: maxListed}, {Limit: maxListed, History: true, Since: since}} {
		list, err := f.client.Messages(ctx, filter)
		if err != nil {
			return
		}
		for _, m := range list.Messages {
			now[m.ID] = progressOf(&m)
		}
		truncated = truncated || list.Truncated
	}
	delete(now, "") // held items that were not read yet
	if truncated && !f.truncated {
		f.print.printf(Warning, "Too many messages to show each one; see the console.")
	}
	f.listed, f.truncated = start, truncated
	for id, was := range f.messages {
		if _, listed := now[id]; listed {
			continue
		}
		if was.kind == Delivered || truncated {
			delete(f.messages, id)
		} else { // it has finished, and is too old for the list
			now[id] = progress{kind: Delivered}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(now)) {
		was := f.messages[id]
		if f.messages[id] = was; was != now[id] && was.kind != Delivered {
			f.report(ctx, id, was)
		}
	}
}

func progressOf(m *api.Message) progress {
	switch {
	case m.State == api.MessageSettled:
		return progress{kind: Delivered}
	case m.State == api.MessageSuspended:
		return progress{Suspended, m.Reason}
	case len(m.Attempts) > 0 && len(m.Pending) > 0:
		last := m.Attempts[len(m.Attempts)-1]
		return progress{Retrying, appname.Local(last.Port) + ": " + last.Error}
	}
	return progress{}
}

func (f *feed) report(ctx context.Context, id string, was progress) {
	m, err := f.client.Message(ctx, id)
	if err != nil {
		if p, ok := errors.AsType[*api.Problem](err); ok && p.Status == http.StatusNotFound {
			delete(f.messages, id)
		}
		return
	}
	if m.State == api.MessageSettled && !hasOutcome(m) {
		return
	}
	p, name := progressOf(m), appname.Local(m.Location)+"/"+cmp.Or(m.Name, m.ID)
	if p.kind == Retrying && len(m.Attempts) == 1 && len(m.Waits) == 0 {
		return // the failure may still lead to a suspension
	}
	switch f.messages[id] = p; {
	case p == was || p.kind == "":
	case p.kind == Delivered:
		kind, text := outcome(m)
		f.print.printf(kind, "%s%s", name, text)
	default:
		f.print.printf(p.kind, "%s: %s", name, p.reason)
	}
}

// hasOutcome reports whether the history records what became of a message. Its state is not enough:
// the ledger may have settled the message after its history was read.
func hasOutcome(m *api.Message) bool {
	outcomes := []string{api.StepSent, api.StepSplit, api.StepDropped, api.StepFailed, api.StepDiscarded}
	for _, s := range m.History {
		if slices.Contains(outcomes, s.Kind) {
			return true
		}
	}
	return m.Settled != nil
}

// outcome describes where a finished message went.
func outcome(m *api.Message) (kind, text string) {
	var sent, notes []string
	replied := false
	kind = Dropped
	for _, s := range m.History {
		switch s.Kind {
		case api.StepSent:
			kind, sent = Delivered, append(sent, destinationOf(s)+sizeSentTo(m, s.Port))
		case api.StepSplit:
			kind, notes = Split, append(notes, s.Text)
		case apitypes.StepReplied:
			replied = true
		case api.StepResumed:
			notes = nil
		case api.StepDropped, api.StepFailed, api.StepDiscarded:
			notes = append(notes, cmp.Or(s.Text, s.Kind))
		}
	}
	onlyReplied := replied && len(sent) == 0 && len(notes) == 0 // a failure is replied too
	if onlyReplied {
		kind = Delivered
		sent = []string{"the caller"}
	}
	if len(sent) > 0 {
		slices.Sort(sent)
		text = " → " + strings.Join(slices.Compact(sent), ", ")
	} else {
		text = sizeNote(m.Size)
	}
	if len(notes) > 0 {
		text += ": " + strings.Join(slices.Compact(notes), "; ")
	}
	return kind, text
}

func destinationOf(s api.Step) string {
	file := s.Written[strings.LastIndexAny(s.Written, `/\`)+1:]
	return strings.TrimSuffix(appname.Local(s.Port)+"/"+file, "/")
}

// sizeSentTo reads the port's latest receipt, because steps may have changed the message's size.
func sizeSentTo(m *api.Message, port string) string {
	for _, p := range m.Ports {
		if p.HasName(port) && len(p.Receipts) > 0 {
			return sizeNote(p.Receipts[len(p.Receipts)-1].Body().Size)
		}
	}
	return ""
}

func sizeNote(size int64) string { return " (" + humanize.Bytes(float64(size)) + ")" }

func (f *feed) reportStatus(ctx context.Context) {
	status, err := f.client.Status(ctx)
	if err != nil {
		return
	}
	f.reportSkipped(status.ReceiveLocations)
	f.reportAlerts(status)
}

// reportSkipped prints the items that a location excludes or waits for, once each.
func (f *feed) reportSkipped(locations []api.LocationStatus) {
	now := map[string]bool{}
	report := func(kind string, lines []string) {
		for _, text := range lines {
			now[text] = true
			if !f.skipped[text] {
				f.print.printf(kind, "%s", text)
			}
		}
	}
	for _, l := range locations {
		report(Skipped, skippedItems(&l))
		report(Waiting, waitingItems(&l))
	}
	f.skipped = now
}

// waitGrace keeps the two seconds that every file waits out of the output.
const waitGrace = 3 * time.Second

func waitingItems(l *api.LocationStatus) (lines []string) {
	for _, group := range l.Left {
		if group.Unwanted || time.Since(group.Since) < waitGrace {
			continue
		}
		for _, name := range group.Names {
			lines = append(lines, fmt.Sprintf("%s/%s: %s", appname.Local(l.Name), name, reasons.Brief(group.Reason)))
		}
	}
	return lines
}

func skippedItems(l *api.LocationStatus) (lines []string) {
	location := appname.Local(l.Name)
	for _, group := range l.Left {
		if !group.Unwanted {
			continue
		}
		for _, name := range group.Names {
			lines = append(lines, fmt.Sprintf("%s/%s is excluded: %s", location, name, group.Reason))
		}
		if more := group.Count - len(group.Names); more > 0 {
			lines = append(lines, fmt.Sprintf("%s excludes %d more: %s", location, more, group.Reason))
		}
	}
	return lines
}

func (f *feed) reportAlerts(status *api.Status) {
	now := map[string]string{}
	for _, a := range f.withoutBriefStart(alerts.Actionable(status.Attention), time.Now()) {
		// A host's alert keeps its key when a slow start turns into a failure.
		changed := a.Kind == "host" && f.alerts[a.Key] != a.Title
		if now[a.Key] = a.Title; f.alerts[a.Key] == "" || changed {
			f.print.printf(Warning, "%s", a.Text)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(f.alerts)) {
		if now[key] == "" {
			f.print.printf(Resolved, "%s", f.alerts[key])
		}
	}
	f.alerts = now
}

// withoutBriefStart removes the alerts about a starting node or host until they have lasted for startGrace.
func (f *feed) withoutBriefStart(alerts []api.Attention, now time.Time) []api.Attention {
	isStarting := func(a api.Attention) bool { return a.Type == hostStarting || a.Type == nodeStarting }
	if !slices.ContainsFunc(alerts, isStarting) {
		f.startingSince = time.Time{}
		return alerts
	}
	f.startingSince = cmp.Or(f.startingSince, now)
	if now.Sub(f.startingSince) < startGrace {
		return slices.DeleteFunc(alerts, isStarting)
	}
	return alerts
}
