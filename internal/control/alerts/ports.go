package alerts

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// portStartGrace is how long a port may take to open after its first message has arrived.
const portStartGrace = 10 * time.Second

// PortOutageKey returns the key of the alert about a port's outage.
func PortOutageKey(port string) string { return subject{"port", port}.key(idPortOutage) }

// isStarting reports whether a port is down only because a message reached it before it had opened.
func isStarting(p *api.PortStatus) bool {
	recent := p.DownSince != nil && time.Since(*p.DownSince) < portStartGrace
	return recent && reasons.OfFailure(p.ErrorCode, "", p.LastError).Code == reasons.PortNotRunning
}

// hostOutageOf returns the key of the host's alert that explains why a port runs nowhere, or "".
func (l *list) hostOutageOf(p *api.PortStatus) string {
	if p.State != "stopped" {
		return ""
	}
	return l.outages[subject{"host", p.Host}]
}

// blockerOf returns the ID of the alert about the steps or counter that a port's messages wait for, or "".
func blockerOf(p *api.PortStatus) string {
	if hasFailed(p.Steps) {
		return idStepsOutage
	}
	if p.Numbering == nil {
		return ""
	}
	for _, c := range p.Numbering.Counters {
		if c.Hold != "" {
			return counterID(typeCounterHeld, c.Name)
		}
	}
	return ""
}

// findPortOutages records the ports that are down, before the locations that wait for them are examined.
func (l *list) findPortOutages() {
	for i := range l.s.SendPorts {
		p := &l.s.SendPorts[i]
		of := subject{"port", p.Name}
		switch {
		case p.Stopped:
		case l.hostOutageOf(p) != "":
			l.outages[of] = l.hostOutageOf(p)
		case p.State == "backing-off" && !isStarting(p):
			l.outages[of] = of.key(idPortOutage)
			l.downSince[of] = p.DownSince
		case blockerOf(p) != "":
			l.outages[of] = of.key(blockerOf(p))
		case p.State == "ready" && p.Retrying > 0 && !isStarting(p):
			l.outages[subject{kindRetries, p.Name}] = of.key(idPortOutage)
		case l.hasUnobservedOutage(p):
			l.outages[of] = of.key(idPortOutage)
		}
	}
}

func (l *list) port(p *api.PortStatus) {
	of := subject{"port", p.Name}
	l.warning(of, p.Warning, p.WarningCodes)
	l.steps(of, p.Steps)
	if p.Refused > 0 {
		l.add(of, alert{
			typ: typePortFailing, id: "refusing", title: "port " + p.Name + " has refused " + humanize.Plural(p.Refused, "request") + " in a row", cause: p.LastError, eventAt: p.RefusedAt,
			action: "check the port's credentials and destination, and ask the senders to repeat their requests; for details", command: "fairlead port show " + p.Name,
		})
	}
	onlyBlocked := p.State == "ready" && p.LastError == "" && blockerOf(p) != ""
	switch {
	case p.Stopped:
		l.add(of, l.asStop(of, alert{
			typ: typePortStopped, id: "stopped", title: "port " + p.Name + " was stopped by an operator", cause: outageBeforeStop(p),
			action: "start it when ready", command: "fairlead port start " + p.Name,
		}))
	case p.State == "ready" && p.Retrying == 0 && !p.Down, p.State == "outside-window":
	case p.State == "stopped" && p.LastError == "" && p.Retrying == 0: // the host's alert covers it
	case l.hostOutageOf(p) != "", onlyBlocked:
		if p.Retrying > 0 {
			title := "port " + p.Name + " has " + waitingFor(p) + " waiting"
			l.add(of, alert{
				typ: typePortFailing, id: idPortOutage, title: title, action: "retrying automatically",
				symptomOf: l.attribute(title, nil, of),
			})
		}
	case isStarting(p):
	default:
		title := "port " + p.Name + " is failing"
		switch p.State {
		case "ready":
			title = "port " + p.Name + " is retrying"
		case "stopped":
			title = "port " + p.Name + " is not running"
		}
		cause := waitingFor(p) + " waiting"
		action := "retrying automatically"
		if isDownAndIdle(p) {
			cause = "no messages are waiting"
			action = idlePortAction(p.Name)
		}
		if p.Down {
			cause += downText(p, l.zone)
		}
		l.add(of, alert{
			typ: typePortFailing, id: idPortOutage, since: p.DownSince, title: title, cause: strings.TrimPrefix(cmp.Or(p.LastError, p.RetryError)+"; "+cause, "; "),
			action: action + "; for details", command: "fairlead port show " + p.Name,
		})
	}
}

func idlePortAction(port string) string {
	return "this alert clears automatically when a connection check or a message succeeds; " +
		"if you have fixed the destination, run `fairlead port start " + port + "`"
}

func outageBeforeStop(p *api.PortStatus) string {
	if !p.Down {
		return ""
	}
	return "it was failing before the stop" + because(p.LastError)
}

// downFirst puts the ports that are down before those that only retry some messages.
func downFirst(all []api.PortStatus) []*api.PortStatus {
	var down, up []*api.PortStatus
	for i := range all {
		if all[i].Down {
			down = append(down, &all[i])
		} else {
			up = append(up, &all[i])
		}
	}
	return append(down, up...)
}

// isDownAndIdle reports whether a port has no message with which to test the end of its outage, for
// example because its backup port has taken them all.
func isDownAndIdle(p *api.PortStatus) bool { return p.DownSince != nil && p.Retrying == 0 }

// notices adds the alerts about a port's recent possible duplicates, replaced files, inferred
// deliveries and lost responses.
func (l *list) notices(p *api.PortStatus) {
	add := func(typ, notice string, n *api.RecentNotices, title, check string) {
		if TypeOf(typ).Severity != Info {
			check += ", then clear this alert with `fairlead port acknowledge " + p.Name + "`"
		}
		l.add(subject{"port", p.Name}, alert{
			typ: typ, id: notice, since: &n.First, lastFailure: &n.Last, title: "port " + p.Name + " " + title,
			cause:   fmt.Sprintf("counted since %s, most recently %s at %s", clock(n.First, l.zone), n.Example, clock(n.Last, l.zone)),
			action:  check + "; to list the messages",
			command: "fairlead message list --notice " + notice + " --port " + p.Name,
		})
	}
	if n := p.PossibleDuplicates; n != nil {
		add(typePossibleDuplicate, api.NoticePossibleDuplicate, n, "may have delivered "+humanize.AtLeast(n.Messages, n.Incomplete, "message")+" twice",
			"check the destination for duplicates and partial copies")
	}
	if n := p.ReplacedFiles; n != nil {
		add(typeFileReplaced, api.NoticeFileReplaced, n, "has overwritten "+humanize.AtLeast(n.Messages, n.Incomplete, "unconsumed file"),
			"check which files were lost and set if_exists or use unique names")
	}
	if n := p.InferredDeliveries; n != nil {
		add(typeDeliveryInferred, api.NoticeDeliveryInferred, n, "has probably delivered "+humanize.AtLeast(n.Messages, n.Incomplete, "message")+", but could not confirm it after an interruption",
			"no action is needed, unless a person or a cleanup job removes temporary files at the destination")
	}
	if n := p.LostResponses; n != nil {
		add(typeResponseLost, api.NoticeResponseLost, n, "has lost the response to "+humanize.AtLeast(n.Messages, n.Incomplete, "message"),
			"get the results from the destination, which has processed the messages")
	}
}

// waitingFor describes how many messages wait for a port.
func waitingFor(p *api.PortStatus) string {
	return humanize.AtLeast(p.Waiting, p.BacklogUnknown, "message")
}
