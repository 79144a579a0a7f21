package bindings

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

// orchestration is an orchestration and the ports that it is bound to.
type orchestration struct {
	file  string
	at    *element
	name  string
	ports []logicalPort
	// definitions is empty if only the bindings name it. Of several versions, any may be deployed.
	definitions []*biztalk.Orchestration
	outputs     []*location // the queues that its program writes
	lastWalk    int
}

// logicalPort is a port of an orchestration, and the name of the port or group that it is bound to.
type logicalPort struct {
	name                         string
	receivePort, sendPort, group string
	inbound                      bool
	// direct means that it is bound to the MessageBox or another orchestration. Most exports omit such ports.
	direct bool
}

func (o *orchestration) title() string { return cmp.Or(shortened(o.name), "?") }

func (o *orchestration) cause() cause { return causeOrchestration.of(o.title()) }

// orchestration finds or adds an orchestration. Several exports can list the same one.
func (x *Export) orchestration(file string, at *element, name string) *orchestration {
	if x.orchestrations[name] == nil {
		x.orchestrations[name] = &orchestration{file: file, at: at, name: name}
	}
	return x.orchestrations[name]
}

func (x *Export) readOrchestration(file string, service *element) {
	const inbound, directBinding = "2", "3"
	o := x.orchestration(file, service, service.attribute("Name"))
	if x.overrides(o.file, file) {
		return
	}
	for _, e := range service.child("Ports").all("Port") {
		p := logicalPort{name: e.attribute("Name"), direct: e.attribute("BindingOption") == directBinding, receivePort: e.child("ReceivePortRef").attribute("Name"),
			sendPort: e.child("SendPortRef").attribute("Name"), group: e.child("DistributionListRef").attribute("Name")}
		if p.inbound = e.attribute("Modifier") == inbound || p.receivePort != ""; !slices.Contains(o.ports, p) {
			o.ports = append(o.ports, p)
		}
	}
}

// addDefinitions adds what only an orchestration's definition shows.
func (c *converter) addDefinitions() {
	if c.options.Application == nil {
		return
	}
	for _, defined := range c.options.Application.Orchestrations {
		if c.isUnenlisted(defined.TypeName) {
			continue
		}
		o := c.x.orchestration(defined.Origin, &element{line: 1}, defined.TypeName)
		if !defined.Unreadable {
			o.definitions = append(o.definitions, defined)
		}
		for _, p := range defined.Ports {
			if p.Direct && !slices.ContainsFunc(o.ports, func(known logicalPort) bool { return known.direct && known.name == p.Name }) {
				o.ports = append(o.ports, logicalPort{name: p.Name, inbound: p.Receive, direct: true})
			}
		}
	}
}

// definedPort returns a port with its actions in all definitions.
func (o *orchestration) definedPort(name string) (merged biztalk.LogicalPort) {
	for _, d := range o.definitions {
		for _, p := range d.Ports {
			if p.Name == name {
				merged.Partner = p.Partner
				merged.Actions = append(merged.Actions, p.Actions...)
			}
		}
	}
	return merged
}

// isUnknownSubscriber reports whether an orchestration may read the messages of any location.
func (c *converter) isUnknownSubscriber(o *orchestration) bool {
	if len(o.definitions) > 0 && c.isApplication() {
		return false
	}
	bound := slices.ContainsFunc(o.ports, func(p logicalPort) bool { return p.receivePort != "" })
	return !bound || slices.ContainsFunc(o.ports, func(p logicalPort) bool { return p.direct && p.inbound })
}

// addOrchestrations reports the endpoints whose exchanges with an orchestration have no route, and
// those that exchange no messages at all.
func (c *converter) addOrchestrations() {
	consumers, producers := map[string][]*orchestration{}, map[string]*orchestration{}
	var unknown []*orchestration
	var assumed []string
	for _, o := range c.x.sortedOrchestrations() {
		if !c.isApplication() {
			c.x.note(o.file, o.at, "orchestration "+o.title(), "has no equivalent; replace it with your own program, using a send port to feed it and a receive location to collect its output")
		}
		if c.isUnknownSubscriber(o) {
			unknown = append(unknown, o)
		} else if len(o.definitions) == 0 {
			assumed = append(assumed, o.title())
		}
		for _, p := range o.ports {
			switch key := strings.ToLower(p.receivePort); {
			case key != "":
				consumers[key] = append(consumers[key], o)
			case p.sendPort != "" && !c.isApplication():
				producers[strings.ToLower(p.sendPort)] = o
			}
		}
	}
	if len(assumed) > 0 {
		c.warnings = append(c.warnings, "these orchestrations are assumed to read only their bound receive ports; import their assemblies to confirm that: "+listed(assumed))
	}
	routed, subscribed := c.routedPorts(), c.subscribers(func(*subscription, *port) bool { return true })
	for _, l := range c.realLocations() {
		bound := consumers[strings.ToLower(l.receivePort)]
		if !c.feedsProgram(l) { // a binding outweighs a filter that seems not to match
			for _, o := range bound {
				l.block(o.cause(), l.at, "orchestration %s received its messages; add a route to the program that replaces it", o.title())
			}
		}
		if l.skipped {
			continue
		}
		if why := indirect; len(bound)+len(routed(l)) == 0 {
			if len(unknown)+len(subscribed(l)) == 0 {
				why = causeRouting.of("no subscriber")
			}
			l.block(why, l.at, "no imported send port subscribes to it, so its messages would be suspended; add a route")
		}
		for _, o := range unknown[:min(len(unknown), maxPerFlow)] {
			l.block(o.cause(), l.at, "orchestration %s may subscribe to its messages with a filter that is not in the export; import its assembly with fairlead import biztalk, or name it in --unenlisted if it subscribes to nothing", o.title())
		}
	}
	for _, p := range c.ports {
		if p.feeds == nil {
			p.checkProducer(producers[strings.ToLower(p.title)])
		}
	}
}

func (c *converter) feedsProgram(l *location) bool {
	if l.skipped {
		return false
	}
	for s := range c.subscriptionsOf(l) {
		if slices.ContainsFunc(s.to, func(p *port) bool { return p.feeds != nil }) {
			return true
		}
	}
	return false
}

// checkProducer reports where a port's messages came from. o may be nil.
func (p *port) checkProducer(o *orchestration) {
	switch {
	case o != nil && !p.subscribed:
		p.block(o.cause(), p.at, "orchestration %s sent its messages; add a route from the program that replaces it", o.title())
	case o != nil && p.twoWay:
		p.block(o.cause(), p.at, "orchestration %s also sent requests to it and received the responses; add a route and response_to for the program that replaces it", o.title())
	case o != nil:
		p.note("orchestration %s also sent messages to it; add a route from the program that replaces it", o.title())
	case !p.subscribed:
		p.lacks("no imported receive location sends messages to it; add a route")
	}
}

func (x *Export) sortedOrchestrations() []*orchestration {
	return slices.SortedFunc(maps.Values(x.orchestrations), func(a, b *orchestration) int { return cmp.Compare(a.name, b.name) })
}
