package bindings

import (
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/internal/steps/expression"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// maxSteps leaves room for the guard.
const maxSteps = config.MaxSteps - 1

// processing is what an endpoint's pipeline and maps were converted to.
type processing struct {
	steps []*section
	// unfinishedSteps means that the steps would produce wrong content or properties.
	unfinishedSteps bool
	typesInDoubt    bool // the unfinished steps could affect the message type
	changesContent  bool
	splits          bool
	getsParts       bool            // a port subscribes to a location that splits
	recoverable     bool            // a bad part does not fail the others
	types           roots           // that messages can have after the steps; empty if unknown
	expected        map[string]bool // message types that the flow names
	archiveTo       []archive
	moveTo          string  // the archive folder to which a location moves its files
	archives        []*port // ports that get a copy of each message
	// assigned lists the properties that the steps of replaced components set.
	assigned []string
}

// unfinished marks the endpoint as incomplete because of its steps.
func (e *endpoint) unfinished(at *element, format string, args ...any) {
	e.unfinishedSteps = true
	e.typesInDoubt = true
	e.lacksAt(at, format, args...)
}

// stepBuilder converts one endpoint's pipeline and maps.
type stepBuilder struct {
	c *converter
	*endpoint
	receiving bool
	ediFormat string // as implied by the filters; may be empty
	extracted bool   // the last step sets the type of the current content
	// acceptsDeployed means that BizTalk also accepted the schemas of other applications.
	acceptsDeployed bool
	// onlyValidates means that a validator runs without a disassembler.
	onlyValidates bool
	refused       map[string]refusal // by message type
}

func step(name string, with *section, files ...string) *section {
	s := &section{}
	s.add("step", name, "")
	s.add("files", files, "")
	s.add("with", with, "")
	return s
}

// onlyWhen adds a condition to a step.
func onlyWhen(condition string, s *section) *section {
	if when := &s.fields[1]; when.key == "when" {
		when.value = fmt.Sprint(condition, " && ", when.value)
	} else {
		s.fields = slices.Insert(s.fields, 1, field{key: "when", value: condition})
	}
	return s
}

// failingStep returns a step that fails every message, with the reason in its error.
func failingStep(label, reason string) *section {
	return step("set", mapping("properties", mapping(label, "context["+verbatim(quote(expression.FailPrefix+reason))+"]")))
}

// stepToSupply returns the placeholder for a step that the user has to write.
func stepToSupply(what string) *section {
	s := failingStep("supply", "replace this step with "+what)
	s.head = []string{"TO SUPPLY: " + what + ". This placeholder fails every message."}
	return s
}

// forEachType calls add for each type. With several, the steps that it adds apply only to that type.
func (b *stepBuilder) forEachType(types roots, add func(*biztalk.Root)) {
	for _, r := range types[:min(len(types), maxSteps+1)] { // limit reports the excess
		if len(types.named(r.MessageType())) > 1 {
			b.needsFor(causeSchema.of(r.MessageType()), "several schemas define message type %s; import only the deployed one", shortened(r.MessageType()))
		}
		first := len(b.steps)
		if add(r); len(types) > 1 {
			for _, s := range b.steps[first:] {
				onlyWhen(hasType(r.MessageType()), s)
			}
		}
	}
}

func (b *stepBuilder) add(s *section) { b.steps = append(b.steps, s) }

// transform adds a step that changes the content.
func (b *stepBuilder) transform(name string, with *section, files ...string) {
	b.changesContent, b.extracted = true, false
	b.add(step(name, with, files...))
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
func (b *stepBuilder) needs(format string, args ...any) {
	b.needsFor(causePipeline.like(format), format, args...)
}

func (b *stepBuilder) needsFor(why cause, format string, args ...any) {
	b.blockSteps(why, b.pipeline.at, format, args...)
}

// requireDesign is for components whose result depends on settings that only the design has.
func (b *stepBuilder) requireDesign() {
	if b.pipeline.partial {
		b.needsFor(causePipeline.of(b.pipeline.name), "the bindings have only the overridden settings of pipeline %s; %s", shortened(b.pipeline.name), importSchemas)
	}
}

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
	unknownTypes := conditions(func(cond condition) string {
		if len(c.schemas.deployed.named(cond.messageType)) > 0 {
			return ""
		}
		return shortened(cond.messageType)
	})
	mappers := c.subscribers(func(_ *subscription, p *port) bool { return len(p.maps) > 0 })
	for _, l := range c.locations {
		b := &stepBuilder{c: c, endpoint: &l.endpoint, receiving: true}
		if formats := ediFormats(l); len(formats) == 1 {
			b.ediFormat = formats[0]
		}
		if l.isProgramOutput() {
			b.typeProgramOutput()
			continue
		}
		b.expectFrom(slices.Collect(c.subscriptionsOf(l)))
		b.dropEmptyFiles()
		b.beginLocation()
		b.convertPipeline()
		b.inboundMaps()
		if names := promoted(l); len(names) > 0 {
			b.needsFor(missingSchemas, "filters use promoted properties, whose XPaths are in the schemas and not in the export; add properties: {NAME: XPATH} to an extract step for: %s", listed(names))
		}
		if names := unknownTypes(l); len(names) > 0 && b.acceptsDeployed {
			b.reportUnknownTypes(l, names)
		}
		if b.onlyValidates {
			b.checkTypeIsUnused(l)
			if len(mappers(l)) > 0 {
				b.extractXML()
				b.warn("outbound maps write UTF-8; without a disassembler, BizTalk wrote UTF-16 for UTF-16 input")
			}
		} else if titles := mappers(l); len(titles) > 0 && !b.extracted {
			b.needs("send port %s selects its map by XML message type, which this location does not set; add an extract step with format xml if the map should apply", listed(titles))
		}
		b.limit()
		l.publishes = b.publishedTypes()
		l.acceptsDeployed = b.acceptsDeployed
	}
	c.addPortSteps()
}

// checkTypeIsUnused reports the inbound maps and filters that depend on whether BizTalk's validator
// promoted the message type, which is not documented. Saved outputs show that outbound maps apply.
func (b *stepBuilder) checkTypeIsUnused(l *location) {
	users := b.c.subscribers(func(s *subscription, _ *port) bool {
		return slices.ContainsFunc(s.conditions, func(c condition) bool { return c.class == typedMessage })
	})
	if len(b.maps) > 0 || len(users(l)) > 0 {
		b.needs("maps or filters need a message type, but its pipeline has a validator and no disassembler; check whether BizTalk applied them")
	}
}

func (c *converter) addPortSteps() {
	subscriptions := map[*port][]*subscription{}
	for _, s := range c.routing.subscriptions {
		for _, p := range s.to {
			subscriptions[p] = append(subscriptions[p], s)
		}
	}
	// Failed messages and responses can have any type.
	for _, f := range c.routing.failures {
		for _, p := range f.owner.ports {
			delete(subscriptions, p)
		}
	}
	for _, f := range c.routing.responses {
		for _, p := range f.owner.ports {
			delete(subscriptions, p)
		}
	}
	for _, p := range c.ports {
		b := &stepBuilder{c: c, endpoint: &p.endpoint}
		b.types = c.subscribedTypes(subscriptions[p])
		b.expectFrom(subscriptions[p])
		b.outboundMaps()
		p.checkEncryption()
		b.convertPipeline()
		b.finishPort(p.backup())
		b.limit()
		p.getsParts = slices.ContainsFunc(subscriptions[p], func(s *subscription) bool {
			return slices.ContainsFunc(s.locations, func(l *location) bool { return l.splits })
		})
	}
}

func (b *stepBuilder) convertPipeline() {
	b.c.replaceComponents(b.endpoint) // a pipeline for responses is read only now
	p := &b.pipeline
	switch {
	case p.opaque && len(p.components) > 0:
		b.needsFor(causePipeline.of(p.name), "the export does not list the components of pipeline %s, so the steps were inferred from its name; check them", shortened(p.name))
	case p.opaque:
		b.needsFor(causePipeline.of(p.name), "the export does not list the components of pipeline %s; %s, or replace it with steps", shortened(p.name), importSchemas)
	case p.partial:
		b.noteAt(p.at, "pipeline %s was converted from the components and settings in the export; check that its design has no others", shortened(p.name))
	}
	remedy := "replace its placeholder with steps, such as a command step"
	if b.c.isApplication() {
		remedy = "choose its replacement in " + ComponentsFile + ", and import again"
	}
	for _, c := range p.components {
		if c.kind == nil {
			b.needsFor(causeComponent.of(c.name), "component %s of pipeline %s has no equivalent; %s", shortened(c.name), shortened(p.name), remedy)
			b.add(stepToSupply("pipeline component " + shortened(c.name)))
			b.types = nil
			continue
		}
		inDoubt := b.typesInDoubt
		c.kind.convert(b, c.props)
		if !c.kind.setsType && !p.partial { // a decoder's blocker does not change what the disassembler accepts
			b.typesInDoubt = inDoubt
		}
		c.props.ignore("HiddenProperties")
		for _, name := range c.props.unhandledNames() { // not the values, which may be connection strings
			b.needsFor(causeComponent.of(typeName(c.name)+"."+name), "setting %s of pipeline component %s has no equivalent", shortened(name), shortened(typeName(c.name)))
		}
	}
}

func (b *stepBuilder) limit() {
	if len(b.steps) > maxSteps {
		b.blockSteps(causePipeline.of("too many steps"), b.at, "needs %d steps, but only %d fit; keep those for the message types that it gets", len(b.steps), maxSteps)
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
	guard := failingStep("guard", "the import of this endpoint is incomplete")
	guard.head = []string{"This step fails every message. Remove it once the endpoint is complete."}
	if e.failedTo != nil { // it would take every message, and might discard them
		guard.head = append(guard.head, "Then also add failed_to: "+e.failedTo.name)
	}
	s.add("steps", append([]*section{guard}, e.steps...), "")
}
