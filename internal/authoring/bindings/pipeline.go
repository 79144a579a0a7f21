package bindings

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

// pipeline is what the export reveals about an endpoint's pipeline. It has the pipeline's name, and
// its components only if their settings were changed for this endpoint.
type pipeline struct {
	at         *element
	name       string
	components []component
	// opaque means that the components are unknown or were inferred from the name.
	opaque bool
	// partial means that only the settings that the bindings override are known.
	partial bool
	// replaced is the last class that the components file replaces, if any.
	replaced string
	// assigned has a class for each property of the components file that the pipeline may set.
	assigned []class
}

type component struct {
	name  string
	kind  *componentKind // nil if unknown
	props *properties
}

// standardPipelines lists the components of BizTalk's own pipelines, by their lowercase names.
var standardPipelines = map[string][]string{
	"": nil, "passthrureceive": nil, "passthrutransmit": nil,
	"xmlreceive": {"XmlDasmComp"}, "xmltransmit": {"XmlAsmComp"},
	"edireceive": {"EdiDisassembler"}, "edisend": {"EdiAssembler"},
	"as2receive": {"AS2Decoder"}, "as2send": {"AS2Encoder"},
	"as2edireceive": {"AS2Decoder", "EdiDisassembler"}, "as2edisend": {"EdiAssembler", "AS2Encoder"},
}

// hints infer the components of a custom pipeline from the words in its name. They are in the order
// of a receive pipeline.
var hints = []struct {
	words         *regexp.Regexp
	receive, send string
}{
	{regexp.MustCompile(`\bas2`), "AS2Decoder", "AS2Encoder"},
	{regexp.MustCompile(`\barchiv`), "LocalFolderArchive", "LocalFolderArchive"},
	{regexp.MustCompile(`\b(un)?g(un)?zip\b`), "GZip", "GZip"},
	{regexp.MustCompile(`\b(un)?zip\b`), "UnZipBatch", "ZipFile"},
	{regexp.MustCompile(`\bff|\b(flat|flatfile|csv)\b`), "FFDasmComp", "FFAsmComp"},
	{regexp.MustCompile(`\bjson`), "JsonDecoder", "JsonEncoder"},
	{regexp.MustCompile(`\b(edi|x12|edifact)`), "EdiDisassembler", "EdiAssembler"},
}

func (e *endpoint) readPipeline(at, data *element) {
	p := &e.pipeline
	p.at, p.name = at, at.attribute("Name")
	var err error
	if p.components, err = e.x.reader.components(data); err != nil {
		e.unfinished(data, "the settings of pipeline %s cannot be parsed: %v", shortened(p.name), err)
	}
	expected, standard := standardPipelines[strings.ToLower(typeName(p.name))]
	switch {
	case standard && (strings.HasPrefix(p.name, "Microsoft.BizTalk.") || !strings.Contains(p.name, ".")):
	case len(p.components) > 0:
		p.partial = true
		return
	default:
		p.opaque, expected = true, inferComponents(p.name, strings.EqualFold(at.name, "ReceivePipeline"))
	}
	for _, name := range expected {
		kind := componentKinds[strings.ToLower(name)]
		if !slices.ContainsFunc(p.components, func(c component) bool { return c.kind == kind }) {
			p.components = append(p.components, component{name, kind, newProperties()})
		}
	}
}

// applyDesigns completes the custom pipelines from the application.
func (c *converter) applyDesigns() {
	c.routing.promoted = newPromotedNames(c.schemas, c.replacements)
	for _, e := range c.x.endpoints() {
		e.applyDesign(c.schemas)
		c.replaceComponents(e) // filters depend on what the components set
	}
	c.x.markAS2()
}

// applyDesign replaces a custom pipeline's components with those of its design, and applies the
// settings from the bindings to them.
func (e *endpoint) applyDesign(schemas *schemaSet) {
	p := &e.pipeline
	if e.skipped || !p.opaque && !p.partial {
		return
	}
	name := p.at.attribute("FullyQualifiedName")
	if old := strings.Split(name, ":"); len(old) == 3 { // old exports have "assembly:version:type"
		name = old[2]
	} else if !strings.HasPrefix(name, p.name+",") {
		name = p.name
	}
	design, err := schemas.Pipeline(name)
	if _, unqualified := schemas.Pipeline(p.name); err != nil && !errors.Is(unqualified, biztalk.ErrNotFound) {
		e.blockSteps(causePipeline.of(p.name), p.at, "%v", err)
	}
	if err != nil {
		return
	}
	var overrides []component
	if p.partial {
		overrides = p.components
	}
	p.components, p.opaque, p.partial = nil, false, false
	for _, stage := range design.Stages {
		if stage.Name == biztalk.StageDisassemble && len(stage.Components) > 1 {
			e.blockSteps(causePipeline.of(p.name), p.at, "pipeline %s ran only the first disassembler that recognized a message; add when conditions to their steps", shortened(p.name))
		}
		for _, designed := range stage.Components {
			c := component{designed.Name, kindOf(designed.Name), newProperties()}
			if i := slices.IndexFunc(overrides, func(o component) bool { return typeName(o.name) == typeName(c.name) }); i >= 0 {
				c.props = overrides[i].props
				overrides = slices.Delete(overrides, i, i+1)
			}
			for _, name := range slices.Sorted(maps.Keys(designed.Properties)) {
				if _, overridden := c.props.values[strings.ToLower(name)]; !overridden {
					c.props.add(&element{name: name, text: designed.Properties[name]})
				}
			}
			p.components = append(p.components, c)
		}
	}
	for _, o := range overrides {
		e.blockSteps(causePipeline.of(p.name), p.at, "the bindings configure component %s, which pipeline %s does not have; import the deployed version of the pipeline", shortened(o.name), shortened(p.name))
	}
}

func inferComponents(pipelineName string, receiving bool) (found []string) {
	words := slug(typeName(pipelineName), 200)
	for _, h := range hints {
		switch {
		case !h.words.MatchString(words):
		case receiving:
			found = append(found, h.receive)
		default:
			found = slices.Insert(found, 0, h.send)
		}
	}
	return found
}

// components parses an endpoint's pipeline settings.
func (r *reader) components(data *element) (all []component, err error) {
	root, err := r.embedded(data)
	if err != nil || root == nil {
		return nil, err
	}
	for _, stage := range root.child("Stages").all("Stage") {
		for _, e := range stage.child("Components").all("Component") {
			c := component{name: e.attribute("Name"), props: newProperties()}
			c.kind = kindOf(c.name)
			for _, property := range e.child("Properties").children {
				c.props.add(property)
			}
			all = append(all, c)
		}
	}
	return all, nil
}

// setsType reports whether the pipeline may give messages a type.
func (p *pipeline) setsType() bool {
	return p.may(func(k *componentKind) bool { return k.setsType })
}

func (p *pipeline) parsesEDI() bool {
	return p.may(func(k *componentKind) bool { return k.parsesEDI })
}

// may reports whether a component has a trait, or is unknown and so could have it.
func (p *pipeline) may(has func(*componentKind) bool) bool {
	return p.opaque || slices.ContainsFunc(p.components, func(c component) bool { return c.kind == nil || has(c.kind) })
}
