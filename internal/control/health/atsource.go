package health

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// maxNamedSources limits the locations that a text names.
const maxNamedSources = 5

// AtSources counts the items that the selected locations have not picked up, which no list of messages
// has. It returns a text such as "34 at files, 7 at queue" with the first of these locations, or "".
func AtSources(locations []apitypes.LocationStatus, selects func(*apitypes.LocationStatus) bool) (text, first string) {
	var counts []string
	for i := range locations {
		l := &locations[i]
		isListener := l.Pushed && l.Broker == nil // its backlog is stored, and is listed
		if n := l.Undelivered - l.PickedUp; n > 0 && !isListener && selects(l) {
			if counts = append(counts, fmt.Sprintf("%d at %s", n, l.Name)); first == "" {
				first = l.Name
			}
		}
	}
	if more := len(counts) - maxNamedSources; more > 0 {
		counts = append(counts[:maxNamedSources], "more at "+humanize.Plural(more, "other location"))
	}
	return strings.Join(counts, ", "), first
}

// OmittedFromList returns a warning about the items that a list with the filter will have once they
// are picked up, or "". selects applies the filter to a location's name.
func OmittedFromList(locations []apitypes.LocationStatus, f *apitypes.MessageFilter, selects func(location string) bool) string {
	if !ListsBacklog(f) {
		return ""
	}
	counts, first := AtSources(locations, func(l *apitypes.LocationStatus) bool {
		return selects(l.Name) && (f.Port == "" || l.WaitingFor[f.Port] > 0)
	})
	if counts == "" {
		return ""
	}
	return fmt.Sprintf("items that are still waiting at their source are not listed: %s; see `fairlead location show %s`", counts, first)
}

// ListsBacklog reports whether a filter selects all waiting messages of some endpoints.
func ListsBacklog(f *apitypes.MessageFilter) bool {
	rest := *f
	rest.Application, rest.Location, rest.Port = "", "", ""
	rest.Limit = 0
	rest.History = false
	return rest == apitypes.MessageFilter{} || rest == apitypes.MessageFilter{State: apitypes.MessageInFlight}
}
