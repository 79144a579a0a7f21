//go:build linux

package week

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// A status is what an operator sees of one application.
type status struct {
	undelivered, inFlight, suspended int
	ports                            []api.PortStatus
	alerts                           []api.Attention
}

// statusOf selects an application's part of the status, and the alerts that concern the whole cluster.
func statusOf(all *api.Status, application string) (s status) {
	for _, l := range all.ReceiveLocations {
		if strings.HasPrefix(l.Name, application+".") {
			s.undelivered += l.Undelivered
			s.inFlight += l.InFlight + l.InDoubt + l.Settling
			s.suspended += l.Suspended
		}
	}
	for _, p := range all.SendPorts {
		if strings.HasPrefix(p.Name, application+".") {
			s.ports = append(s.ports, p)
		}
	}
	for _, alert := range all.Attention {
		owner, _, _ := strings.Cut(alert.Name, ".")
		concerned := owner == application || !isFlow(owner)
		if concerned && alert.Severity != "info" {
			s.alerts = append(s.alerts, alert)
		}
	}
	return s
}

var waitingCount = regexp.MustCompile(`(\d+) messages? waiting`)

// judgeBacklog compares the status with the items that are waiting behind an outage.
func (s status) judgeBacklog(waiting []*item) (found []finding) {
	if s.undelivered != len(waiting) {
		found = append(found, finding{"backlog", fmt.Sprintf("the status shows %d undelivered items, want %d", s.undelivered, len(waiting))})
	}
	for _, alert := range s.alerts {
		match := waitingCount.FindStringSubmatch(alert.Text)
		if match == nil {
			continue
		}
		shown, _ := strconv.Atoi(match[1])
		_, port, _ := strings.Cut(alert.Name, ".")
		if items, parts := countFor(port, waiting); shown != items && shown != parts {
			found = append(found, finding{"backlog-alert", fmt.Sprintf("%d items are waiting, but the alert is: %s", items, alert.Text)})
		}
	}
	return found
}

// countFor counts the items that go to a port, and the parts that they are split into.
func countFor(port string, all []*item) (items, parts int) {
	for _, it := range all {
		before := parts
		for _, out := range it.outputs {
			if out.port == port {
				parts++
			}
		}
		if parts > before {
			items++
		}
	}
	return items, parts
}

// judgeClean checks the status of an application that has delivered everything.
func (s status) judgeClean() (found []finding) {
	if s.undelivered+s.inFlight+s.suspended > 0 {
		found = append(found, finding{"unfinished", fmt.Sprintf("the status shows %d undelivered, %d in flight and %d suspended", s.undelivered, s.inFlight, s.suspended)})
	}
	for _, alert := range s.alerts {
		found = append(found, finding{"alert:" + alert.Type, alert.Text})
	}
	return found
}

// awaitAlert waits for an alert of some type. Its subject must start with a prefix.
func (a *application) awaitAlert(typ, subject string) {
	matches := func(alert api.Attention) bool { return alert.Type == typ && strings.HasPrefix(alert.Name, subject) }
	var last []api.Attention
	raised := a.await(patience, func(s status) bool {
		last = s.alerts
		return slices.ContainsFunc(last, matches)
	})
	if !raised {
		a.report(finding{"silent", fmt.Sprintf("there is no %s alert for %s; the alerts are %v", typ, subject, last)})
	}
}

// checkStatus waits until a check of the status passes, or reports its last findings.
func (a *application) checkStatus(limit time.Duration, judge func(status) []finding) {
	found := []finding{{"status", "no node returns a status"}}
	a.await(limit, func(s status) bool {
		found = judge(s)
		return found == nil
	})
	a.report(found...)
}

func (a *application) checkClean() {
	a.checkStatus(time.Minute, func(s status) []finding {
		a.resolveSuspended(s)
		a.acknowledge(s)
		return s.judgeClean()
	})
}

// acknowledge clears the alerts that only an operator can clear. Each is a finding, except for possible
// duplicates where the guarantees allow them.
func (a *application) acknowledge(s status) {
	for _, p := range s.ports {
		if cmp.Or(p.PossibleDuplicates, p.ReplacedFiles, p.LostResponses) == nil {
			continue
		}
		port := a.port(p.Name)
		for _, alert := range s.alerts {
			switch {
			case alert.Name != p.Name || alert.Type == "port-failing":
			case alert.Type == "possible-duplicate" && a.mishap.inDoubt != nil && a.mishap.inDoubt(port):
				a.oracle.excused[port.name] += p.PossibleDuplicates.Messages
			default:
				a.report(finding{"alert:" + alert.Type, alert.Text})
			}
		}
		a.week.cli(a.t).AwaitSuccess("port", "acknowledge", p.Name)
	}
}

func (a *application) port(fullName string) *endpoint {
	return a.ports[slices.IndexFunc(a.ports, func(e *endpoint) bool { return strings.HasPrefix(fullName, e.fullName()) })]
}

// resolveSuspended handles suspended messages as an operator would after checking the destination. It
// discards them once everything has arrived. Unexpected ones are findings, and are resumed until then.
func (a *application) resolveSuspended(s status) {
	if s.suspended == 0 {
		return
	}
	for _, m := range a.messages(api.MessageSuspended) {
		if !a.mishap.suspends {
			a.report(finding{"suspended", m.Name + ": " + m.Reason})
		}
	}
	if a.delivered() {
		a.week.cli(a.t).Try("message", "discard", "--all", "--application", a.name, "--yes")
	} else if !a.mishap.suspends {
		a.week.cli(a.t).Try("message", "resume", "--all", "--application", a.name)
	}
}

func (a *application) messages(state string) (messages []api.Message) {
	must(a.t, a.week.call(func(ctx context.Context, c *api.Client) error {
		list, err := c.Messages(ctx, api.MessageFilter{Application: a.name, State: state})
		if err == nil {
			messages = list.Messages
		}
		return err
	}))
	return messages
}
