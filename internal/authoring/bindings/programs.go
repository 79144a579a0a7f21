package bindings

import (
	"cmp"
	"encoding/xml"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Program describes what has to replace an orchestration.
type Program struct {
	Orchestration string         `json:"orchestration"`
	Queues        []ProgramQueue `json:"queues"`
	// Unknown means that its definition was not imported, so only its bound ports are listed.
	Unknown bool `json:"definition_missing,omitempty"`
	// Calls describes the send ports and orchestrations that it uses.
	Calls []string `json:"calls,omitempty"`
	// Logic, Maps and Code are what the program has to reproduce. Logic counts shapes, as in "2 loops".
	Logic []string `json:"logic,omitempty"`
	Maps  []string `json:"maps,omitempty"`
	Code  []string `json:"code,omitempty"`
}

// ProgramQueue is an embedded queue that replaces a port of an orchestration.
type ProgramQueue struct {
	Name string `json:"name"`
	Port string `json:"port"`
	// Access is the program's: get or put.
	Access string `json:"access"`
	Task   string `json:"task"`
}

const (
	// programAdapter is not a BizTalk adapter. XML cannot contain its name.
	programAdapter = "\x00QUEUE"
	programHost    = "Orchestrations"
)

func receiveFromProgram(e *entry, _ *section) (string, time.Duration) {
	e.brokerQueue(protocol.EmbeddedQueue, e.address, true)
	return "queue", 0
}

func sendToProgram(e *entry) string {
	e.brokerQueue(protocol.EmbeddedQueue, e.address, false)
	return "queue"
}

// programLink is the endpoint of a ProgramQueue.
type programLink struct {
	*endpoint
	orchestration *orchestration
	task          string
	// subscription is set if the program sends to bound ports.
	subscription *subscription
}

// programBuilder connects the ports of one orchestration to queues.
type programBuilder struct {
	*converter
	Program
	o *orchestration
}

// addPrograms adds the endpoints that connect the ports of each orchestration to embedded queues.
func (c *converter) addPrograms() {
	if c.addDefinitions(); !c.isApplication() {
		return
	}
	for _, o := range c.x.sortedOrchestrations() {
		b := &programBuilder{c, Program{Orchestration: o.title(), Queues: []ProgramQueue{}}, o}
		for _, p := range o.ports {
			switch {
			case p.receivePort != "", p.direct && p.inbound:
				b.receive(p)
			case p.direct:
				b.collect(p.name, nil, "write the messages that the orchestration published to the MessageBox")
			case p.sendPort+p.group != "":
				b.send(p)
			}
		}
		b.outline()
		// The wizard for service references generates empty orchestrations, which only hold types.
		if b.Unknown || len(b.Queues)+len(b.Calls)+len(b.Logic)+len(b.Maps) > 0 {
			c.programs = append(c.programs, b.Program)
		}
	}
}

func (b *programBuilder) send(logical logicalPort) {
	titles := []string{logical.sendPort}
	for _, g := range b.x.groups {
		if strings.EqualFold(g.title, logical.group) {
			titles = g.ports
		}
	}
	var to []*port
	for _, p := range b.x.ports {
		if slices.ContainsFunc(titles, func(title string) bool { return strings.EqualFold(title, p.title) }) {
			to = append(to, p)
		}
	}
	requests := b.collect(logical.name, to, "write the messages for "+shortened(cmp.Or(logical.sendPort, logical.group)))
	for _, p := range to {
		b.Calls = append(b.Calls, describeCall(p))
		if p.twoWay {
			responses := b.feed("responses to "+logical.name, "read the responses of send port "+shortened(p.title), filterGroup{{sendPortName, "==", p.title}})
			responses.responsesTo = requests
		}
	}
}

func (b *programBuilder) feed(logical, task string, filter ...filterGroup) *port {
	p := &port{attempts: 3, interval: 5, filter: filterElement(b.o.at, filter), feeds: b.o}
	b.link(&p.endpoint, b.x.portNames, ProgramQueue{Port: logical, Access: "get", Task: task}, nil)
	b.x.ports = append(b.x.ports, p)
	return p
}

func (b *programBuilder) collect(logical string, to []*port, task string) *location {
	l := &location{enabled: true}
	b.link(&l.endpoint, b.x.locationNames, ProgramQueue{Port: logical, Access: "put", Task: task}, &subscription{to: to, locations: []*location{l}})
	// An orchestration's messages have a type, which filters and outbound maps depend on.
	l.readPipeline(syntheticElement("ReceivePipeline", "Name", "XMLReceive"), &element{})
	l.pipeline.at.line = l.at.line
	l.fromProgram = true
	b.describeOutput(l, b.o.definedPort(logical).Actions)
	b.o.outputs = append(b.o.outputs, l)
	b.x.locations = append(b.x.locations, l)
	return l
}

func (b *programBuilder) link(e *endpoint, taken names, q ProgramQueue, s *subscription) {
	title := shortened(typeName(b.o.name) + "." + q.Port)
	name := slug(typeName(b.o.name), 24) + "-" + q.Port
	// Queues belong to the cluster, so their names start with the application's.
	q.Name, q.Port = b.options.Name+"-"+b.queueNames.of(name, "orchestration"), shortened(q.Port)
	*e = endpoint{x: b.x, file: b.o.file, at: b.o.at, of: "orchestration port " + title, title: title, name: taken.of(name, "orchestration"),
		host: programHost, adapter: programAdapter, address: q.Name, props: newProperties(), pipeline: pipeline{at: b.o.at}}
	b.Queues, b.links = append(b.Queues, q), append(b.links, programLink{e, b.o, q.Task, s})
}

func (l *location) isProgramOutput() bool { return l.fromProgram }

// realLocations returns BizTalk's receive locations, including skipped ones.
func (c *converter) realLocations() []*location {
	return slices.DeleteFunc(slices.Clone(c.x.locations), (*location).isProgramOutput)
}

// typeProgramOutput sets the type and the properties. Unlike XMLReceive, an orchestration's port
// neither split envelopes nor refused other content.
func (b *stepBuilder) typeProgramOutput() {
	b.disassemble(b.possibleTypes().where(isDocument), mapping("bom", true, "allow_unknown", true))
}

// separateResponses keeps the responses to other callers of a shared port out of a program's queue.
// A response inherits the custom properties of its request.
func (c *converter) separateResponses() {
	for _, p := range c.ports {
		if l := p.responsesTo; l != nil {
			l.steps = append(l.steps, step("set", mapping("properties", mapping("requested_by", quote(l.name)))))
			keep := `"custom.requested_by" in context && context["custom.requested_by"] == ` + quote(l.name)
			p.steps = append(p.steps, step("filter", mapping("keep", keep, "reason", "the response is for another caller")))
		}
	}
}

func (c *converter) subscribeToPrograms() {
	for _, link := range c.links {
		if link.subscription != nil && !link.skipped {
			c.routing.add(link.subscription)
		}
	}
}

// awaitPrograms holds back the flows that need a program. Their queues need no guard.
func (c *converter) awaitPrograms() {
	for _, link := range c.links {
		link.block(link.orchestration.cause(), link.at, "needs a program that replaces orchestration %s; on queue %s, it must %s", link.orchestration.title(), link.address, link.task)
	}
}

// syntheticElement takes the attributes as alternating names and values.
func syntheticElement(name string, attributes ...string) *element {
	e := &element{name: name}
	for pair := range slices.Chunk(attributes, 2) {
		e.attributes = append(e.attributes, xml.Attr{Name: xml.Name{Local: pair[0]}, Value: pair[1]})
	}
	return e
}
