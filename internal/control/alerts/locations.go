package alerts

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func (l *list) location(s *api.LocationStatus) {
	of, name, show := subject{"location", s.Name}, "location "+s.Name, "fairlead location show "+s.Name
	switch {
	case s.Stopped:
		l.add(of, l.asStop(of, alert{
			typ: typeLocationStopped, id: "stopped", title: name + " was stopped by an operator",
			action: "start it when ready", command: "fairlead location start " + s.Name,
		}))
	case s.ErrorCode == reasons.Loading:
		l.add(of, alert{
			typ: typeLocationLoading, id: idLocationOutage, title: name + " is still loading its stored messages",
			cause:  "it takes no new items until then, and a large backlog takes longer",
			action: "it resumes automatically; for details", command: show,
		})
	case s.State == "stopped" && s.LastError != "":
		l.add(of, alert{
			typ: typeLocationBlocked, id: idLocationOutage, title: name + " is not receiving", cause: s.LastError,
			action: "it stays stopped until the cause is fixed; for details", command: show,
		})
	case s.State == "waiting-for-spool":
		l.add(of, alert{
			typ: typeSpoolFull, id: s.State, title: name + " is waiting for spool space", cause: "the node's spool is full",
			action: "it resumes automatically as other messages are delivered; for details", command: show,
		})
	case s.State == "backing-off", s.State == "rejected":
		l.add(of, alert{
			typ: typeLocationFailing, id: idLocationOutage, title: name + " is failing", cause: s.LastError,
			action: "retrying automatically; for details", command: show,
			symptomOf: l.attribute(name+" is not receiving", nil, awaitedPort(s, reasons.OfFailure(s.ErrorCode, s.ErrorSubject, s.LastError))...),
		})
	}
	if s.ListingSince != nil {
		l.add(of, alert{
			typ: typeListingStalled, id: "listing", since: s.ListingSince, title: name + " cannot list its source",
			cause:  s.Source + " has not responded since " + clock(*s.ListingSince, l.zone),
			action: "retrying automatically; check the server or share", command: show,
		})
	}
	for _, e := range s.Expected {
		if e.Missing && e.Due != nil {
			l.add(of, alert{
				typ: typeExpectedOverdue, id: "expected " + e.Rule, title: "expected items are overdue at " + name,
				cause:  fmt.Sprintf("expected %s, received %d (due at %s)", e.Rule, e.Came, clock(*e.Due, l.zone)),
				action: "contact the sender; the alert clears when enough items arrive; for details", command: show,
			})
		}
	}
	if g := s.NotRemoved; g != nil {
		l.add(of, alert{
			typ: typeItemsNotRemoved, id: "not removed", since: &g.Since,
			title:  name + " still lists " + humanize.Plural(g.Count, "delivered item"),
			cause:  "the source confirmed the removal of " + example(g) + ", but it was put back or never removed; it is not delivered again",
			action: "to send a file again, give it a new name or modification time; if it was not put back, check that this account may delete or move items, and that these are the delivered ones before you remove them; for details", command: show,
		})
	}
	l.warning(of, s.Warning, s.WarningCodes)
	l.steps(of, s.Steps)
	if hasFailed(s.Steps) {
		l.outages[subject{"steps", s.Name}] = of.key(idStepsOutage)
	}
	l.messages(s)
	l.undelivered(s)
}

// messages adds the alerts about a location's messages that cannot proceed.
func (l *list) messages(s *api.LocationStatus) {
	of, name := subject{"location", s.Name}, "location "+s.Name
	suspended := "fairlead message list --state suspended --location " + s.Name
	if s.Suspended > 0 {
		l.suspended(s, suspended)
	}
	inDoubt := name + " has " + humanize.Plural(s.InDoubt, "message") + " in doubt"
	if s.InDoubt > 0 {
		l.add(of, alert{
			typ: typeMessagesInDoubt, id: "in doubt", title: inDoubt,
			cause:  "a send was interrupted or resumed, and its outcome is not known yet",
			action: "delivery continues automatically when the destination responds; to list the messages", command: "fairlead message list --state in-doubt",
			symptomOf: l.attribute(inDoubt, nil, l.awaitedByDoubts(s)...),
		})
	}
	for _, node := range slices.Sorted(maps.Keys(s.KeptOn)) {
		if node == s.Node || slices.Contains(s.Nodes, node) {
			l.add(of, alert{
				typ: typeContentStranded, id: "kept on " + node, title: name + " has " + humanize.Plural(s.KeptOn[node], "undelivered message") + " that cannot fail over",
				cause:  "the only copy of the content is on the disk of node " + node,
				action: "keep the host there, and fix the ports or resume or discard the messages", command: "fairlead message list --location " + s.Name,
				symptomOf: l.attributeToSuspension(s, node),
			})
			continue
		}
		action := "move the host to that node"
		command := "fairlead host move " + s.Host + " " + node
		if runsOnEveryNode := len(s.Nodes) > 0; runsOnEveryNode {
			action = "start or uncordon that node; to list the messages"
			command = "fairlead message list --location " + s.Name
		} else if !l.isRunning(node) {
			action = "start that node, then move the host to it"
		} else if l.isCordoned(node) {
			action = "run `fairlead node uncordon " + node + "`, then move the host to that node"
		}
		l.add(of, alert{
			typ: typeContentStranded, id: "kept on " + node, title: name + " cannot read " + humanize.Plural(s.KeptOn[node], "undelivered message"),
			cause:  "the only copy of the content is on the disk of node " + node,
			action: action, command: command,
		})
	}
	if s.Held > 0 {
		l.add(of, alert{
			typ: typeItemsHeld, id: "held back", title: name + " has " + humanize.Plural(s.Held, "item") + " held behind a suspended message",
			cause:  "the location delivers in order",
			action: "resume or discard the suspended message", command: suspended,
		})
	}
}

func (l *list) isRunning(node string) bool {
	return slices.ContainsFunc(l.s.Nodes, func(n api.NodeStatus) bool { return n.Name == node && n.State != "dead" && n.State != "left" })
}

func (l *list) isCordoned(node string) bool {
	return slices.ContainsFunc(l.s.Nodes, func(n api.NodeStatus) bool { return n.Name == node && (n.State == "draining" || n.State == "paused") })
}

// undelivered adds up to two alerts about items that have been at the source for too long: one for
// items that should have been delivered, and one for items that the location's filters exclude.
func (l *list) undelivered(s *api.LocationStatus) {
	of, name, show := subject{"location", s.Name}, "location "+s.Name, "fairlead location show "+s.Name
	var excluded *api.Left
	var late, absorbed backlog
	waiting := map[string]int{} // by the key of the outage
	for i := range s.Left {
		g := &s.Left[i]
		switch outages := l.outagesOf(l.awaitedByLateItems(s, g)); {
		case !g.Late:
		case g.Unwanted:
			excluded = cmp.Or(excluded, g)
		case s.Held > 0 && reasonOf(g).Code == reasons.BehindSuspended: // items-held reports them
		case len(outages) > 0:
			waiting[outages[0]] += g.Count
			absorbed.add(g)
		default:
			late.add(g)
		}
	}
	for key, n := range waiting {
		l.addEffect(key, name+" has not delivered "+humanize.Plural(n, "item"), nil)
	}
	var symptomOf []string
	if late.oldest == nil {
		late = absorbed
		symptomOf = slices.Collect(maps.Keys(waiting))
	}
	if oldest := late.oldest; oldest != nil {
		l.add(of, alert{
			typ: typeItemsUndelivered, id: "left", since: &oldest.Since, title: name + " has not delivered " + humanize.Plural(late.count, "item"),
			cause:  fmt.Sprintf("%s has been waiting since %s (%s)", example(oldest), clock(oldest.Since, l.zone), oldest.Reason),
			action: "items are picked up automatically once the cause is fixed; for details", command: show,
			symptomOf: symptomOf,
		})
	}
	if excluded != nil {
		title := name + " has received nothing with its current settings"
		if excluded.Code == reasons.NewUnmatched {
			title = name + " is skipping new items"
		}
		l.add(of, alert{
			typ: typeItemsExcluded, id: "unwanted", since: &excluded.Since, title: title,
			cause:  fmt.Sprintf("it skips %s, such as %s, because of %s", humanize.Plural(excluded.Count, "item"), example(excluded), excluded.Reason),
			action: "change that setting, or list the items under exclude; for details", command: show,
		})
	}
}

// backlog sums up groups of items, which are added oldest first.
type backlog struct {
	oldest *api.Left
	count  int
}

func (b *backlog) add(g *api.Left) {
	b.oldest = cmp.Or(b.oldest, g)
	b.count += g.Count
}

func example(g *api.Left) string {
	if len(g.Names) == 0 {
		return "the oldest item"
	}
	return g.Names[0]
}

// SourceName describes a source by its identity, such as "sftp://bank:22", and its folder, if any.
func SourceName(identity, folder string) string {
	adapter, serverless := strings.CutSuffix(identity, "://")
	switch {
	case strings.HasPrefix(identity, "http:///"): // a listener is identified by its path
		return "HTTP requests to " + strings.TrimPrefix(identity, "http://")
	case serverless && folder == "":
		return "its " + adapter + " source"
	case serverless:
		return folder
	case folder == "":
		return identity
	}
	return folder + " on " + identity
}

func (l *list) formerSource(f api.FormerSource) {
	l.add(subject{"location", f.Location}, alert{
		typ: typeItemsOrphaned, id: "former " + f.Source,
		title:  "location " + f.Location + " left " + humanize.Plural(f.Undelivered, "undelivered item") + " behind",
		cause:  "no deployed location reads " + SourceName(f.Source, l.facts.FormerFolders[f]) + " anymore",
		action: "deploy a location for that source again, or discard the items; to list them", command: "fairlead message list --location " + f.Location,
	})
}
