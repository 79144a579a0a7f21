package bindings

import (
	"slices"
	"strings"
)

// HasSubscriber reports whether the export has a send port, send port group or orchestration of that name.
func (x *Export) HasSubscriber(name string) bool {
	return slices.ContainsFunc(x.ports, func(p *port) bool { return strings.EqualFold(p.title, name) }) ||
		slices.ContainsFunc(x.sortedOrchestrations(), func(o *orchestration) bool { return strings.EqualFold(o.name, name) }) ||
		slices.ContainsFunc(x.groups, func(g portGroup) bool { return strings.EqualFold(g.title, name) })
}

// omitUnenlisted removes the subscribers that the user named. Exports record a state only for
// orchestrations, and binding files for production often say Unenlisted for those that run.
// The members of an unenlisted group keep their own filters.
func (c *converter) omitUnenlisted() {
	const text = "omitted, because --unenlisted names it"
	x := c.x
	unenlisted := c.isUnenlisted
	for _, o := range x.sortedOrchestrations() {
		if unenlisted(o.name) {
			x.note(o.file, o.at, "orchestration "+o.title(), text)
			delete(x.orchestrations, o.name)
		}
	}
	for _, p := range x.ports {
		if unenlisted(p.title) {
			p.note(text)
		}
	}
	for i, g := range x.groups {
		if x.groups[i].ports = slices.DeleteFunc(g.ports, unenlisted); unenlisted(g.title) {
			x.note(g.file, g.filter, "send port group "+shortened(g.title), text)
		}
	}
	x.ports = slices.DeleteFunc(x.ports, func(p *port) bool { return unenlisted(p.title) })
	x.groups = slices.DeleteFunc(x.groups, func(g portGroup) bool { return unenlisted(g.title) || len(g.ports) == 0 })
}

func (c *converter) isUnenlisted(title string) bool {
	return slices.ContainsFunc(c.options.Unenlisted, func(name string) bool { return strings.EqualFold(name, title) })
}

func (c *converter) enlistmentWarnings() []string {
	if c.options.Unenlisted != nil || !slices.ContainsFunc(c.x.ports, func(p *port) bool { return p.subscribed }) {
		return nil
	}
	return []string{"bindings do not record the state of send ports, so ports that are unenlisted or stopped in BizTalk will send; " +
		"check the BizTalk Administration console, and import again with --unenlisted NAME,... or --unenlisted none"}
}
