package alerts

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// failoverPrefix starts the last part of the key of a failover alert, unless a node is down.
const failoverPrefix = "failover: "

// IsFailoverRisk reports whether the alert warns of a future failure rather than a current one.
func IsFailoverRisk(a *api.Attention) bool {
	return a.Type == typeFailoverRisk || strings.Contains(a.Key, "/"+failoverPrefix)
}

// readiness adds one alert for each cause of a failover risk that no other alert reports.
func (l *list) readiness() {
	var causes []string
	byCause := map[string]*exposure{}
	for _, n := range l.s.Nodes {
		if n.Readiness == nil {
			continue
		}
		for _, r := range n.Readiness.Risks {
			if !r.Alert {
				continue
			}
			if byCause[r.Cause] == nil {
				byCause[r.Cause], causes = &exposure{first: r}, append(causes, r.Cause)
			}
			byCause[r.Cause].add(n.Name, r)
		}
	}
	for _, cause := range causes {
		e := byCause[cause]
		of := l.clusterSubject()
		a := alert{
			typ: typeFailoverRisk, id: failoverPrefix + cause, planned: e.first.Planned,
			title: cause, cause: e.String(), action: e.first.Remedy,
		}
		if node := e.first.StoppedNode; node != "" {
			of = subject{"node", node}
			a.id = idNodeOutage
			if len(e.quorum) > 0 { // otherwise the text names an application's host
				l.outages[of] = of.key(a.id)
			}
		}
		l.add(of, a)
	}
}

// exposure collects the consequences of one cause.
type exposure struct {
	first api.Risk
	// quorum lists the nodes whose failure would cost the quorum. That outweighs all other effects.
	quorum       []string
	quorumEffect string
	// queueQuorum lists the nodes whose failure would cost the queue servers their quorum.
	queueQuorum []string
	others      []string
}

func (e *exposure) add(node string, r api.Risk) {
	switch {
	case r.Kind == api.RiskQuorum:
		e.quorum, e.quorumEffect = append(e.quorum, node), r.Effect
	case r.Kind == api.RiskQueue && r.Name == "":
		e.queueQuorum = append(e.queueQuorum, node)
	default:
		e.others = append(e.others, fmt.Sprintf("if %s fails, %s", node, r.Effect))
	}
}

// String summarizes the consequences.
func (e *exposure) String() string {
	if len(e.quorum) > 0 {
		return fmt.Sprintf("if %s fails, %s", strings.Join(e.quorum, " or "), e.quorumEffect)
	}
	if len(e.queueQuorum) > 0 {
		return fmt.Sprintf("if %s fails, the queue servers lose quorum", strings.Join(e.queueQuorum, " or "))
	}
	if more := len(e.others) - 1; more > 0 {
		return fmt.Sprintf("%s (and %s)", e.others[0], humanize.Plural(more, "more host"))
	}
	return e.others[0]
}
