package attention

import "strings"

// drills adds an alert for each host whose latest drill failed.
func (l *list) drills() {
	for _, h := range l.s.Hosts {
		if d := h.LastDrill; d != nil && !d.Passed {
			of := line{kind: "host", name: h.Name, about: failoverPrefix + "drill", order: "fairlead host drill " + h.Name, since: &d.At}
			l.add(of, "host %s failed its failover drill: %s; fix that, then clear this alert with a drill that passes: %s",
				h.Name, strings.TrimSuffix(d.Summary, "."), of.order)
		}
	}
}
