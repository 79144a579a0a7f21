package alerts

import (
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// legacyFacts recovers facts from the status of an older node, which lists no alerts and gives these
// reasons only as text.
func legacyFacts(s *api.Status, zone *time.Location) Facts {
	facts := Facts{Zone: zone, Stops: map[[2]string]Stop{}, Overloaded: map[string]bool{}}
	for _, h := range s.Hosts {
		if strings.Contains(h.Reason, "by an operator") || strings.Contains(h.Reason, "by order") {
			facts.Stops[[2]string{"host", h.Name}] = Stop{}
		}
	}
	for _, n := range s.Nodes {
		facts.Overloaded[n.Name] = !strings.Contains(n.Reason, nodeCommand)
	}
	facts.FindingOwners = map[string]string{}
	for _, finding := range s.Cluster.Findings {
		if rest, ok := strings.CutPrefix(finding, "application "); ok {
			facts.FindingOwners[finding], _, _ = strings.Cut(rest, ": ")
		}
	}
	return facts
}

// legacyStepWarnings splits the warnings from a node of release 0.6.0 or earlier.
func legacyStepWarnings(lines []string) (all []apitypes.StepWarning) {
	for _, line := range lines {
		step, text, _ := strings.Cut(line, ": ")
		all = append(all, apitypes.StepWarning{Step: step, Text: text})
	}
	return all
}
