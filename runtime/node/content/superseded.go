package content

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/recordid"
)

const (
	// versionSearchTimeout keeps a long history from failing the whole preview.
	versionSearchTimeout = 30 * time.Second
	// singleSearchTimeout limits how long the search delays the reply to a resend.
	singleSearchTimeout = 2 * time.Second
	// maxSearchedName is within the limit of a search text.
	maxSearchedName = 500
)

// recordOf returns the record that a message of a location is a version of, or 0.
func recordOf(m *api.Message, l config.ReceiveLocation) recordid.ID {
	if l.IgnoresRecords() {
		return 0
	}
	if m.VersionOf != "" {
		return recordid.Parse(m.VersionOf)
	}
	// Before release 0.8.0, the history had only the properties.
	return recordid.Of(recordName(m, l))
}

// recordName returns the name that a message's properties give its record, or "".
func recordName(m *api.Message, l config.ReceiveLocation) string {
	property := func(name string) string { return m.ReceivedContext[l.Adapter+"."+name] }
	if isFile := property("size") != "" || property("modified") != ""; isFile {
		return property("path")
	}
	return property("record")
}

// deployedLocation returns the zero value for a location that is not deployed.
func (f *Finder) deployedLocation(name string) config.ReceiveLocation {
	if v := f.cfg.Deployed.Newest(); v != nil {
		return v.Deployment.ReceiveLocations[name]
	}
	return config.ReceiveLocation{}
}

// version is a message's place among those of its record.
type version struct {
	record recordid.ID
	id     string
	// rank is the ID with which the item was picked up. IDs sort by time.
	rank string
}

func versionOf(m *api.Message, l config.ReceiveLocation) version {
	if m.Batch != "" { // batches stay in order, but none replaces another
		return version{}
	}
	return version{record: recordOf(m, l), id: m.ID, rank: cmp.Or(m.Context[apitypes.ReplacesProperty], m.ID)}
}

// newestVersions has the newest known version of some records of one location.
type newestVersions map[recordid.ID]version

func (n newestVersions) offer(m *api.Message, l config.ReceiveLocation) {
	if isDerived(m) || wasDiscarded(m) && len(m.Delivered) == 0 {
		return
	}
	v := versionOf(m, l)
	if newest, wanted := n[v.record]; wanted && v.rank > newest.rank {
		n[v.record] = v
	}
}

// markSuperseded sets SupersededBy for the messages to resend, and returns the preview's warnings.
func (f *Finder) markSuperseded(ctx context.Context, all []candidate) (warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, versionSearchTimeout)
	defer cancel()
	byLocation := map[string][]*candidate{}
	for i := range all {
		if c := &all[i]; c.Reason == "" && c.version.record != 0 {
			byLocation[c.Location] = append(byLocation[c.Location], c)
		}
	}
	for _, location := range slices.Sorted(maps.Keys(byLocation)) {
		newest, err := f.findNewest(ctx, api.MessageFilter{Location: location}, byLocation[location])
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("The search for newer versions at location %s is incomplete: %v.", location, err))
		}
		if newest.mark(byLocation[location]) {
			warnings = append(warnings, fmt.Sprintf("Resending can overwrite newer data: for some records of location %s, the last copy is of a superseded version.", location))
		}
	}
	return warnings
}

// warnIfSuperseded returns the warning for a message that is resent without a preview, or "".
func (f *Finder) warnIfSuperseded(ctx context.Context, m *api.Message) string {
	ctx, cancel := context.WithTimeout(ctx, singleSearchTimeout)
	defer cancel()
	switch newer, err := f.supersededBy(ctx, m); {
	case newer != "":
		return "The copy can overwrite a newer version of its record. To restore that version, resend message " + newer + " too."
	case err != nil:
		return "The search for a newer version of this record did not finish. If there is one, the copy can overwrite it."
	}
	return ""
}

// supersededBy returns the ID of the newest version of a message's record, or "" if it finds no newer one.
func (f *Finder) supersededBy(ctx context.Context, m *api.Message) (id string, err error) {
	l := f.deployedLocation(m.Location)
	if versionOf(m, l).record == 0 {
		return "", nil
	}
	for m.ResendOf != "" { // a copy is as old as its original
		m, err = f.cfg.View.Message(ctx, m.ResendOf)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return "", err
		}
	}
	c := &candidate{delivered: firstDelivery(m), version: versionOf(m, l)}
	c.Received = m.Received
	filter := api.MessageFilter{Location: m.Location}
	if name := recordName(m, l); recordid.Of(name) == c.version.record && len(name) <= maxSearchedName {
		filter.Text = name // the nodes then return few other messages
	}
	newest, err := f.findNewest(ctx, filter, []*candidate{c})
	newest.mark([]*candidate{c})
	return c.SupersededBy, err
}

// findNewest searches a location's history for the candidates' records. With an error, it returns what it has found.
func (f *Finder) findNewest(ctx context.Context, filter api.MessageFilter, candidates []*candidate) (newestVersions, error) {
	newest := newestVersions{}
	filter.History = true
	filter.Since = time.Now()
	for _, c := range candidates {
		newest[c.version.record] = version{}
		if received := *cmp.Or(c.Received, &c.delivered); received.Before(filter.Since) {
			filter.Since = received
		}
	}
	l := f.deployedLocation(filter.Location)
	err := f.cfg.View.EachInHistory(ctx, filter, func(m *api.Message) error {
		newest.offer(m, l)
		return nil
	})
	return newest, err
}

// mark takes the candidates in the order of their copies. It reports whether any record ends on an old version.
func (n newestVersions) mark(candidates []*candidate) bool {
	outdated := map[recordid.ID]bool{}
	for _, c := range candidates {
		delete(outdated, c.version.record)
		if newest := n[c.version.record]; newest.rank > c.version.rank {
			c.SupersededBy = newest.id
			outdated[c.version.record] = true
		}
	}
	return len(outdated) > 0
}
