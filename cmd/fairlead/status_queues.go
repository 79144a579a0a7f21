package main

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// renderQueues shows the nodes' queue servers, and the queues on them.
func renderQueues(p *page, nodes []api.NodeStatus) {
	var servers, queues [][]cell
	for _, n := range nodes {
		q := n.QueueServer
		if q == nil {
			continue
		}
		servers = append(servers, []cell{{n.Name, bold}, state(q.State), count(q.Messages, plain),
			{text: fmt.Sprintf("%d of %d MiB", q.Bytes>>20, q.MaxBytes>>20)}, {text: q.ClientAddress}, {q.Reason, warn}})
		for _, one := range q.Queues {
			waiting := count(one.Waiting, plain)
			if one.Unavailable {
				waiting = cell{"unavailable", bad}
			}
			queues = append(queues, []cell{{one.Name, bold}, waiting, {strings.Join(one.Missing, ", "), warn}})
		}
	}
	if len(servers) == 0 {
		return
	}
	p.section("QUEUE SERVERS", []string{"NODE", "STATE", "MESSAGES", "DISK", "CLIENT-PORT", "REASON"}, servers)
	p.sectionIfAny("QUEUES", []string{"NAME", "WAITING", "COPY-MISSING-ON"}, queues)
}
