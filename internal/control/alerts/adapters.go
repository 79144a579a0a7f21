package alerts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

var gapActions = map[string]string{
	apitypes.AdapterFetching:   "wait for the transfer, and check that the node is running",
	apitypes.AdapterFailed:     "fix the cause or push the file again; the node retries automatically",
	apitypes.AdapterDisallowed: "set that key and restart the node, copy the file to its node.adapter_dirs, or leave it out of possible_owners",
}

// missingAdapters adds the alerts for pinned binaries that nodes lack.
func (l *list) missingAdapters() {
	for _, m := range l.s.MissingAdapters {
		binary := fmt.Sprintf("adapter %s (SHA-256 %s)", strings.TrimSpace(m.Name+" "+m.Version), m.SHA256)
		id := fmt.Sprintf("adapter %s %.12s of %s", m.Name, m.SHA256, m.Application)
		if m.Everywhere {
			cause := "application " + m.Application + " pins it"
			if i := slices.IndexFunc(m.Gaps, func(gap apitypes.AdapterGap) bool { return gap.State == apitypes.AdapterFailed }); i >= 0 {
				cause += fmt.Sprintf(" (node %s: %s)", m.Gaps[i].Node, m.Gaps[i].Reason)
			}
			l.add(l.clusterSubject(), alert{
				typ: typeAdapterMissing, id: id, applications: []string{m.Application},
				title: "no running member has " + binary, cause: cause,
				action: "push that file with `fairlead adapter push`, copy it to node.adapter_dirs, or correct the pin", command: "fairlead adapter list",
			})
			continue
		}
		for _, gap := range m.Gaps {
			l.add(subject{"node", gap.Node}, alert{
				typ: typeAdapterMissing, id: id, applications: []string{m.Application},
				title: fmt.Sprintf("node %s cannot take over for application %s without %s", gap.Node, m.Application, binary),
				cause: gap.Reason, action: gapActions[gap.State], command: "fairlead adapter list",
			})
		}
	}
}
