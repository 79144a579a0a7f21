package alerts

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// notifyFailures adds an alert for each channel through which an application cannot be notified.
func (l *list) notifyFailures() {
	for _, f := range l.s.NotifyFailures {
		a := alert{
			typ: typeNotificationsFailed, id: "notify " + f.Channel,
			title:   "application " + f.Application + " cannot be notified by " + map[string]string{"mail": "email", "http": "webhook"}[f.Channel],
			cause:   f.Error,
			action:  "check the receiving server and the application's notify section, then send a test",
			command: "fairlead notify test --application " + f.Application,
		}
		if f.NoMailServer {
			a.action = "ask an admin to set notify.smtp with `fairlead cluster set`, or remove notify.to from the application"
			a.command = ""
		}
		l.add(subject{"application", f.Application}, a)
	}
}

// nodeNotifyFailure reports each error once, because all nodes take turns at the same server.
func (l *list) nodeNotifyFailure(n *api.NodeStatus) {
	if n.NotifyError == "" {
		return
	}
	var affected []string
	for i := range l.s.Nodes {
		if other := &l.s.Nodes[i]; errtext.Readable(other.NotifyError) == errtext.Readable(n.NotifyError) {
			affected = append(affected, other.Name)
		}
	}
	a := alert{
		typ: typeNotificationsFailed, id: "notify",
		title: "node " + n.Name + " cannot send notifications", cause: n.NotifyError,
		action: "check the receiving server, or change notify in the node file or the cluster settings", command: "fairlead cluster settings",
	}
	if affected[0] != n.Name {
		a.symptomOf = []string{subject{"node", affected[0]}.key(a.id)}
	} else if len(affected) > 1 {
		a.cause += "; also on " + strings.Join(affected[1:], ", ")
	}
	l.addNeedingQuorum(subject{"node", n.Name}, a, "check the receiving server, or change notify in the node file")
}
