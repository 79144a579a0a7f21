package bindings

import (
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
)

// responseLeg holds the pipeline and maps that a two-way endpoint applied to responses.
type responseLeg struct{ pipeline, data, maps *element }

// addResponseSteps converts the pipeline and maps for a port's responses. A port's own steps apply
// only to requests, so these go to the ports that get the responses.
func (c *converter) addResponseSteps(p *port, replies bool) {
	if replies && p.responseSteps == "" && p.typesResponses {
		p.note("replies reach the caller as the service sent them; BizTalk checked their type, and rewrote their XML declaration and byte order mark")
	}
	if len(p.responseTo) == 0 || replies && p.responseSteps != "" {
		return
	}
	requestPipeline, requestMaps, request := p.pipeline, p.maps, p.processing
	p.pipeline, p.maps, p.processing, p.responseSteps = pipeline{}, p.response.maps.children, processing{}, ""
	p.readPipeline(p.response.pipeline, p.response.data)
	b := &stepBuilder{c: c, endpoint: &p.endpoint, receiving: true}
	p.applyDesign(c.schemas)
	b.convertPipeline()
	b.inboundMaps()
	if b.splits || len(b.archiveTo) > 0 {
		b.needs("its pipeline may split or archive responses, which only a receive location can do; send them through a queue")
		b.steps = nil
	}
	steps := b.steps
	p.pipeline, p.maps, p.processing = requestPipeline, requestMaps, request

	// In an application, the port's name has a prefix.
	isResponse := fmt.Sprintf(`("." + context[%q]).endsWith(%q)`, itemcontext.ResponsePort, "."+p.name)
	for _, s := range steps {
		onlyWhen(isResponse, s)
	}
	for _, to := range p.responseTo {
		to.steps = slices.Concat(steps, to.steps)
		(&stepBuilder{c: c, endpoint: &to.endpoint}).limit()
	}
}
