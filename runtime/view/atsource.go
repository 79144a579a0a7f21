package view

import (
	"context"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/health"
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
	counts, first := health.AtSources(locations, func(l *api.LocationStatus) bool { return selects(l.Name) })
	if counts == "" {
		return nil
	}
	return []string{fmt.Sprintf("items that are waiting at their source have no properties to search yet: %s; see `fairlead location show %s`", counts, first)}
}

// explainOmitted mentions the items that a list of unfinished messages lacks.
func (v *View) explainOmitted(ctx context.Context, f *api.MessageFilter) []string {
	if f.History || !health.ListsBacklog(f) {
		return nil
	}
	s, err := v.Status(ctx)
	if err != nil {
		return nil // the list itself has succeeded
	}
	if text := health.OmittedFromList(s.ReceiveLocations, f, func(location string) bool { return selectsVisible(ctx, f, location) }); text != "" {
		return []string{text}
	}
	return nil
}
