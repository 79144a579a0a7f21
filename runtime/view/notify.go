package view

import (
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// notifyFailures returns one failure for each application and channel that has any.
func notifyFailures(reports map[string]Report) (all []apitypes.NotifyFailure) {
	hasMailServer := false // one node with a mail server is enough
	for _, r := range reports {
		hasMailServer = hasMailServer || r.MailsApplications
	}
	byChannel := map[string]apitypes.NotifyFailure{}
	for _, node := range slices.Sorted(maps.Keys(reports)) {
		for _, f := range reports[node].NotifyFailures {
			if !f.NoMailServer || !hasMailServer {
				byChannel[f.Application+"/"+f.Channel] = f
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(byChannel)) {
		all = append(all, byChannel[key])
	}
	return all
}
