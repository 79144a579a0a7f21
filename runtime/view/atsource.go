package view

import (
	"context"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// maxNamedSources limits the locations that a warning names.
const maxNamedSources = 5

// explainWaiting mentions the items that a search has not covered, because they still wait at their sources.
func (v *View) explainWaiting(ctx context.Context, f *api.MessageFilter) []string {
	if searches := f.HasText() || f.SHA256 != ""; !searches || f.State != "" {
		return nil
	}
	s, err := v.Status(ctx)
	if err != nil {
		return nil // the search itself has succeeded
	}
	selects := func(location string) bool { return selectsVisible(ctx, f, location) }
	return append(describeWaiting(s.ReceiveLocations, selects), describeUnread(s.ReceiveLocations, selects)...)
}

// describeUnread returns a warning that lists the stopped locations, whose sources cannot be searched.
func describeUnread(locations []api.LocationStatus, selects func(location string) bool) []string {
	var names []string
	for i := range locations {
		if l := &locations[i]; l.State == "stopped" && selects(l.Name) {
			names = append(names, l.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	if len(names) > maxNamedSources {
		names = append(names[:maxNamedSources], "others")
	}
	return []string{"the sources of stopped locations were not searched: " + strings.Join(names, ", ")}
}

func describeWaiting(locations []api.LocationStatus, selects func(location string) bool) []string {
	var names, counts []string
	total := 0
	for i := range locations {
		l := &locations[i]
		isListener := l.Pushed && l.Broker == nil // its backlog is stored, and has been searched
		if n := notPickedUp(l); n > 0 && !isListener && selects(l.Name) {
			names, counts, total = append(names, l.Name), append(counts, fmt.Sprintf("%d at %s", n, l.Name)), total+n
		}
	}
	if total == 0 {
		return nil
	}
	if more := len(counts) - maxNamedSources; more > 0 {
		counts = append(counts[:maxNamedSources], "more at "+humanize.Plural(more, "other location"))
	}
	return []string{fmt.Sprintf("items that are waiting at their source have no properties to search yet: %s; see `fairlead location show %s`",
		strings.Join(counts, ", "), names[0])}
}
