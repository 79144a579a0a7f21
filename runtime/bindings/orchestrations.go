package bindings

import (
	"cmp"
	"strings"
)

// orchestration is an orchestration and the ports that it is bound to.
type orchestration struct {
	title                   string
	receivePorts, sendPorts []string
	// direct means that it subscribes with a filter that is not in the export.
	direct bool
}

func (x *Export) readOrchestration(file string, service *element) {
	const inbound, directBinding = "2", "3"
	o := orchestration{title: shortened(service.attribute("Name"))}
	x.note(file, service, "orchestration "+o.title, "has no equivalent; replace it with your own program, using a send port to feed it and a receive location to collect its output")
	for _, p := range service.child("Ports").all("Port") {
		o.direct = o.direct || p.attribute("Modifier") == inbound && p.attribute("BindingOption") == directBinding
		if name := p.child("ReceivePortRef").attribute("Name"); name != "" {
			o.receivePorts = append(o.receivePorts, name)
		}
		if name := p.child("SendPortRef").attribute("Name"); name != "" {
			o.sendPorts = append(o.sendPorts, name)
		}
	}
	x.orchestrations = append(x.orchestrations, o)
}

// addOrchestrations reports the endpoints that exchanged messages with an orchestration.
func (c *converter) addOrchestrations() {
	consumers, producers, direct := map[string]string{}, map[string]string{}, ""
	for _, o := range c.x.orchestrations {
		for _, name := range o.receivePorts {
			consumers[strings.ToLower(name)] = cmp.Or(o.title, "?")
		}
		for _, name := range o.sendPorts {
			producers[strings.ToLower(name)] = cmp.Or(o.title, "?")
		}
		if o.direct {
			direct = cmp.Or(direct, o.title, "?")
		}
	}
	routed := c.routedPorts()
	for _, l := range c.locations {
		switch consumer := consumers[strings.ToLower(l.receivePort)]; {
		case consumer != "":
			l.lacks("orchestration %s received its messages; add a route to the program that replaces it", consumer)
		case len(routed(l)) == 0:
			l.lacks("no imported send port subscribes to it, so its messages would be suspended; add a route")
		case direct != "":
			l.lacks("orchestration %s subscribes with a filter that is not in the export; check whether it received this location's messages", direct)
		}
	}
	for _, p := range c.ports {
		switch producer := producers[strings.ToLower(p.title)]; {
		case producer != "" && !p.subscribed:
			p.lacks("orchestration %s sent its messages; add a route from the program that replaces it", producer)
		case producer != "" && p.twoWay:
			p.lacks("orchestration %s also sent requests to it and received the responses; add a route and response_to for the program that replaces it", producer)
		case producer != "":
			p.note("orchestration %s also sent messages to it; add a route from the program that replaces it", producer)
		case !p.subscribed:
			p.lacks("no imported receive location sends messages to it; add a route")
		}
	}
}
