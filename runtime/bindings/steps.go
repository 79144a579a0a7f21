package bindings

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// maxSteps leaves room for the guard.
const maxSteps = config.MaxSteps - 1

// processing is what an endpoint's pipeline and maps were converted to.
type processing struct {
	steps []*section
	// unfinishedSteps means that the steps would produce wrong content or properties.
	unfinishedSteps bool
	changesContent  bool
	splits          bool
	recoverable     bool // a bad part does not fail the others
	archiveTo       []archive
	archives        []*port // ports that get a copy of each message
}

// unfinished marks the endpoint as incomplete because of its steps.
func (e *endpoint) unfinished(at *element, format string, args ...any) {
	e.unfinishedSteps = true
	e.lacksAt(at, format, args...)
}

// stepBuilder converts one endpoint's pipeline and maps.
type stepBuilder struct {
	c *converter
	*endpoint
	receiving bool
	ediFormat string // as implied by the filters; may be empty
	extracted bool   // the last step sets the type of the current content
}

func step(name string, with *section) *section {
	s := &section{}
	s.add("step", name, "")
	s.add("with", with, "")
	return s
}

func (b *stepBuilder) add(s *section) { b.steps = append(b.steps, s) }

// transform adds a step that changes the content.
func (b *stepBuilder) transform(name string, with *section) {
	b.changesContent, b.extracted = true, false
	b.add(step(name, with))
}

func (b *stepBuilder) split(with *section) {
	if !b.receiving {
		b.needs("pipeline %s splits messages, which only a receive location can do", shortened(b.pipeline.name))
		return
	}
	b.splits = true
	b.transform("split", with)
}

func (b *stepBuilder) extractXML() {
	if !b.extracted {
		b.add(step("extract", mapping("format", "xml")))
	}
	b.extracted = true
}

// needs reports something that the user has to supply before the steps are right.
func (b *stepBuilder) needs(format string, args ...any) { b.unfinished(b.pipeline.at, format, args...) }

func (c *converter) addSteps() {
	conditions := func(pick func(condition) string) func(*location) []string {
		return c.collect(func(s *subscription) (found []string) {
			for _, c := range s.conditions {
				found = append(found, pick(c))
			}
			return slices.DeleteFunc(found, func(text string) bool { return text == "" })
		})
	}
	promoted := conditions(func(c condition) string { return c.promoted })
	ediFormats := conditions(func(c condition) string { return c.edi })
	mappers := c.subscribers(func(_ *subscription, p *port) bool { return len(p.maps) > 0 })
	for _, l := range c.locations {
		b := &stepBuilder{c: c, endpoint: &l.endpoint, receiving: true}
		if formats := ediFormats(l); len(formats) == 1 {
			b.ediFormat = formats[0]
		}
		b.convertPipeline()
		b.inboundMaps()
		if names := promoted(l); len(names) > 0 {
			b.needs("filters use promoted properties, whose XPaths are in the schemas and not in the export; add properties: {NAME: XPATH} to an extract step for: %s", listed(names))
		}
		if titles := mappers(l); len(titles) > 0 && !b.extracted {
			b.needs("send port %s selects its map by XML message type, which this location does not set; add an extract step with format xml if the map should apply", listed(titles))
		}
		b.limit()
	}
	for _, p := range c.ports {
		b := &stepBuilder{c: c, endpoint: &p.endpoint}
		b.addMaps()
		b.convertPipeline()
		b.limit()
	}
}

func (b *stepBuilder) convertPipeline() {
	p := &b.pipeline
	switch {
	case p.opaque && len(p.components) > 0:
		b.needs("the export does not list the components of pipeline %s, so the steps were inferred from its name; check them", shortened(p.name))
	case p.opaque:
		b.needs("the export does not list the components of pipeline %s; replace it with steps, such as a command step", shortened(p.name))
	}
	for _, c := range p.components {
		if c.kind == nil {
			b.needs("component %s of pipeline %s has no equivalent; replace it with steps, such as a command step", shortened(c.name), shortened(p.name))
			continue
		}
		c.kind.convert(b, c.props)
		c.props.ignore("HiddenProperties")
		for _, name := range c.props.unhandledNames() { // not the values, which may be connection strings
			b.needs("setting %s of pipeline component %s has no equivalent", shortened(name), shortened(typeName(c.name)))
		}
	}
}

func (b *stepBuilder) limit() {
	if len(b.steps) > maxSteps {
		b.needs("needs %d steps, but only %d fit; choose among the maps in one command step", len(b.steps), maxSteps)
		b.steps = b.steps[:maxSteps]
	}
}

// writeProcessing writes the steps and failed_to. With guarded, a first step fails every message, so
// nothing is delivered wrongly even if a location is enabled too early.
func (e *endpoint) writeProcessing(s *section, guarded bool) {
	if !guarded {
		s.add("steps", e.steps, "")
		if e.failedTo != nil {
			s.add("failed_to", e.failedTo.name, "")
		}
		return
	}
	guard := step("set", mapping("properties", mapping("guard", `context["the import of this endpoint is incomplete"]`)))
	guard.head = []string{"This step fails every message. Remove it once the endpoint is complete."}
	if e.failedTo != nil { // it would take every message, and might discard them
		guard.head = append(guard.head, "Then also add failed_to: "+e.failedTo.name)
	}
	s.add("steps", append([]*section{guard}, e.steps...), "")
}
