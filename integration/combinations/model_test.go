//go:build linux

package combinations

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"
)

// This file models what a deployment guarantees for an input. It shares no code with the product.

// retakeInterval is the only value of retake_interval that scenarios use.
const retakeInterval = 2 * time.Second

// target is a destination that an input must reach.
type target struct {
	// port is the last port on the path. backup is its backup port, or nil.
	port, backup tree
	// names are the deployed names of the locations and ports on the path.
	names []string
	// queued is set if the path includes a queue or a batch.
	queued bool
	// form is that of the message when it reaches the last port.
	form form
	// refused is set if the destination always refuses the input, and the port has no backup.
	refused bool
	// The other fields combine the settings along the whole path.
	ordered, atLeastOnce, suspendsInDoubt, paused bool
}

// places returns the destinations, one of which must receive the input.
func (t target) places() []string {
	if t.backup == nil {
		return []string{text(t.port, "at")}
	}
	return []string{text(t.port, "at"), text(t.backup, "at")}
}

// plan is what one deployment does with an input.
type plan struct {
	// id and location are empty if no location takes the input.
	id       string
	location tree
	// targets is empty if the input fails and there is no failed_to port, or if it is dropped.
	targets []target
	dropped bool
}

func planFor(d tree, in *input) plan {
	for _, id := range keys(get[tree](d, locations)) {
		l := get[tree](d, locations, id)
		if text(l, "at") != in.source || in.folder != "" && get[int](l, "endpoint", "max_depth") == 0 {
			continue
		}
		if pattern := text(l, "endpoint", "pattern"); pattern != "" {
			if ok, _ := path.Match(pattern, in.name); !ok {
				continue
			}
		}
		if dropsAt(l, in) {
			return plan{id: id, location: l, dropped: true}
		}
		return plan{id: id, location: l, targets: targetsOf(d, id, in, target{ordered: true, form: form{name: in.name, lines: max(in.lines, 1)}})}
	}
	return plan{}
}

func (p plan) keeps() bool {
	return text(p.location, "endpoint", "after_delivery") == "keep" || adapterOf(text(p.location, "at")) == polledAPI
}

func (p plan) retakes() bool { return text(p.location, "endpoint", "retake_interval") != "" }
func (p plan) manual() bool  { return text(p.location, "schedule", "cron") != "" }

func (p plan) paused() bool {
	return slices.ContainsFunc(p.targets, func(t target) bool { return t.paused })
}

// stores reports whether a listener accepts a request before the ports have it.
func (p plan) stores() bool {
	return isSender(text(p.location, "at")) && p.location["keep"] == "cluster" && p.location["reply_from"] == nil
}

// queued reports whether an input can leave its source before it arrives.
func (p plan) queued() bool {
	return p.stores() || slices.ContainsFunc(p.targets, func(t target) bool { return t.queued })
}

// targetsOf follows an input from a location to its destinations. way describes the path so far.
func targetsOf(d tree, id string, in *input, way target) (targets []target) {
	l := get[tree](d, locations, id)
	way.form = way.form.after(l, in)
	way.ordered = way.ordered && get[bool](l, "ordered")
	way.atLeastOnce = way.atLeastOnce || l["delivery"] == "at-least-once"
	way.paused = way.paused || l["enabled"] == false
	for _, portID := range portsAfterSteps(d, l, in) {
		t := way
		t.port = get[tree](d, ports, portID)
		backupID := cmp.Or(text(t.port, "backup"), text(t.port, "failed_to"))
		t.backup = get[tree](d, ports, backupID)
		t.names = slices.Concat(way.names, []string{nameOf(d, locations, id), nameOf(d, ports, portID), nameOf(d, ports, backupID)})
		t = t.throughBatch(nameOf(d, ports, portID))
		t.suspendsInDoubt = t.suspendsInDoubt || t.port["in_doubt"] == "suspend"
		t.paused = t.paused || t.port["window"] == closedWindow
		if adapterOf(text(t.port, "at")) != "queue" {
			t.refused = in.size == badSize && refuses(text(t.port, "at")) && t.backup == nil
			t.refused = t.refused || crashesSource(in)
			targets = append(targets, chainFrom(d, l, t)...)
			continue
		}
		t.queued, t.form = true, t.form.after(t.port, in)
		for _, reader := range keys(get[tree](d, locations)) {
			if text(d, locations, reader, "at") == t.port["at"] {
				targets = append(targets, targetsOf(d, reader, in, t)...)
			}
		}
	}
	return targets
}

// throughBatch adds the endpoints that the named port has if it gathers batches.
func (t target) throughBatch(name string) target {
	if t.port["batch"] != nil {
		t.queued, t.names = true, append(t.names, name+"-batches", name+"-send", "")
	}
	return t
}

// portsAfterSteps is portsOf with failed_to ports in the place of those that an input fails to reach.
func portsAfterSteps(d, location tree, in *input) []string {
	to := portsOf(d, location, in)
	if len(to) == 0 || failsAt(location, in) {
		to = []string{text(location, "failed_to")}
	}
	for i, id := range to {
		if p := get[tree](d, ports, id); hasStep(p, failingStep) && in.line == badLine {
			to[i] = text(p, "failed_to")
		}
	}
	return slices.DeleteFunc(to, func(id string) bool { return id == "" })
}

func portsOf(d, location tree, in *input) []string {
	if to := texts(location, "to"); to != nil {
		return to
	}
	var to []string
	for _, r := range get[[]any](d, "routes") {
		when := text(r.(tree), "when")
		if when == "" || when == endsWith(adapterOf(text(location, "at")), path.Ext(in.name)) {
			to = append(to, texts(r.(tree), "to")...)
		}
	}
	slices.Sort(to)
	return slices.Compact(to)
}

// canDuplicate reports whether a port has no way to prevent a duplicate after a crash.
func canDuplicate(port tree) bool {
	adapter := adapterOf(text(port, "at"))
	if hasListener(adapter) {
		return !get[bool](port, "endpoint", "idempotent")
	}
	if isBucket(adapter) && !get[bool](port, "endpoint", "write_only") { // see docs/reference/objects.md
		return adapter == "azureblob" && onConflict(port) != ""
	}
	return adapter == "smtp" || text(port, "endpoint", "if_exists") == "append" || get[bool](port, "endpoint", "write_only")
}

// onConflict returns what a port does when another input has taken a file's name, or "" if its
// names are unique.
func onConflict(port tree) string {
	name, policy := text(port, "endpoint", "name"), text(port, "endpoint", "if_exists")
	switch {
	case name == "" || strings.Contains(name, "fairlead.id"):
		return ""
	case policy == "":
		return "replace"
	}
	return policy
}

// unpaused returns the changes that let a deployment deliver everything.
func unpaused(d tree) tree {
	changes := tree{}
	for id := range get[tree](d, locations) {
		if get[any](d, locations, id, "enabled") == false {
			changes[locations+"."+id+".enabled"] = nil
		}
	}
	for id := range get[tree](d, ports) {
		if text(d, ports, id, "window") == closedWindow {
			changes[ports+"."+id+".window"] = nil
		}
	}
	return changes
}

func anyLocation(d tree, is func(l tree) bool) bool {
	return slices.ContainsFunc(keys(get[tree](d, locations)), func(id string) bool { return is(get[tree](d, locations, id)) })
}

func usesQueueServer(d tree) bool {
	return hasBatches(d) || hasCalls(d) || anyLocation(d, func(l tree) bool { return adapterOf(text(l, "at")) == "queue" || l["keep"] == "cluster" })
}

// hasTwoReaders reports whether two locations take the same files. The oracle cannot judge that,
// and only shrinking can produce it.
func hasTwoReaders(d tree) bool {
	patterns := map[string][]string{}
	return anyLocation(d, func(l tree) bool {
		place := text(l, "at")
		patterns[place] = append(patterns[place], text(l, "endpoint", "pattern"))
		return adapterOf(place) != "queue" && len(patterns[place]) > 1 && slices.Contains(patterns[place], "")
	})
}

// mustBeRefused reports whether a deployment has a location that would never poll.
func mustBeRefused(d tree) bool {
	return anyLocation(d, func(l tree) bool {
		return text(l, "schedule", "cron") == distantCron && text(l, "schedule", "window") == openWindow
	})
}

// sharesClaims reports whether two locations read the same claims, whose contents are removed.
// Fairlead must either deliver to both or refuse the deployment.
func sharesClaims(d tree) bool {
	readers := map[string]int{}
	return anyLocation(d, func(l tree) bool {
		contents := text(l, "claims")
		readers[contents]++
		return contents != "" && readers[contents] > 1 && text(d, locations, contents, "endpoint", "after_delivery") != "keep"
	})
}
