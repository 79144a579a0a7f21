package bindings

import (
	"slices"
	"strings"
)

// responseLeg describes the second half of a two-way endpoint: a port's responses or a location's replies.
type responseLeg struct {
	pipeline, data, maps *element

	processing
	// typed means that filters can match the responses by their content.
	typed bool
	// replaced means that the components file replaces one of the pipeline's components.
	replaced bool
	// publishes lists the types that a port's responses can have after its steps, if they are known.
	publishes []string
	// certain lists those that its SQL operations or maps are known to produce.
	certain []string
	routes  []*routeEntry
}

// readResponseLeg reads the pipeline and the maps that a two-way endpoint applied to responses.
func (e *endpoint) readResponseLeg(pipeline, data, maps *element) {
	e.twoWay = true
	e.response = responseLeg{pipeline: pipeline, data: data, maps: maps}
}

// convertResponseLeg calls build with the endpoint's second pipeline and maps in place of its first.
func (c *converter) convertResponseLeg(e *endpoint, build func(*stepBuilder)) {
	request := *e
	e.pipeline = pipeline{}
	e.maps = e.response.maps.children
	e.processing = processing{}
	e.readPipeline(e.response.pipeline, e.response.data)
	e.applyDesign(c.schemas)
	b := &stepBuilder{c: c, endpoint: e}
	build(b)
	b.limit()

	e.response.processing = e.processing
	e.pipeline = request.pipeline
	e.maps = request.maps
	e.processing = request.processing
}

// addResponseSteps converts the pipeline and maps for a port's responses.
func (c *converter) addResponseSteps(p *port) {
	c.convertResponseLeg(&p.endpoint, func(b *stepBuilder) {
		b.receiving = true
		b.fromWire()
		b.convertPipeline()
		b.inboundMaps()
		p.response.typed = b.pipeline.setsType()
		p.response.replaced = b.pipeline.replaced != ""
		p.response.publishes = b.publishedTypes()
		if p.sql != nil {
			p.response.certain = slices.Clone(p.response.publishes)
		}
		for _, at := range b.maps {
			if target := c.portMap(at).target; target != nil {
				p.response.certain = append(p.response.certain, target.MessageType())
			}
		}
		if b.splits && b.recoverable {
			b.warn("a bad part suspends its whole response; BizTalk delivered the other parts")
		}
	})
}

// addReplySteps converts the maps and pipelines for the replies of the locations that a port answers.
// They follow the port's response steps, so everything that gets its responses must need the same.
func (c *converter) addReplySteps(p *port, callers []*location) {
	variants := map[string]bool{}
	if len(p.responseTo) > 0 {
		variants[""] = true
	}
	for _, l := range callers {
		c.convertResponseLeg(&l.endpoint, func(b *stepBuilder) {
			b.types = p.response.types
			if len(b.maps) > 0 && !p.response.typed {
				b.needs("its replies have maps, but send port %s sets no message type; check whether BizTalk applied them", shortened(p.title))
			}
			b.outboundMaps()
			b.convertPipeline()
			b.toWire("reply")
			if len(b.archiveTo) > 0 {
				b.needs("its pipeline archived replies; add an archive port to the response_to of send port %s", shortened(p.title))
			}
		})
		var text strings.Builder
		for _, s := range l.response.steps {
			text.WriteString(stepText(s))
		}
		variants[text.String()] = true
	}
	switch all := slices.Concat(p.response.steps, callers[0].response.steps); {
	case len(variants) > 1:
		p.lacks("its callers and subscribers need its responses in different forms; add the steps for replies to response_steps, on a copy of the port for each location")
	case len(all) > maxSteps:
		p.lacks("its responses and replies need %d steps, but only %d fit; keep those for the message types that it gets", len(all), maxSteps)
	default:
		p.response.steps = all
	}
}
