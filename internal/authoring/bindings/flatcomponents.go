package bindings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/internal/biztalk/flatschema"
	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
)

// flatSchemas are the schemas of a flat-file component. Each may be nil.
type flatSchemas struct{ header, document, trailer *biztalk.Root }

func (b *stepBuilder) flatSchemas(p *properties) flatSchemas {
	b.requireDesign()
	one := func(setting string) *biztalk.Root {
		found := b.listedRoots("flat file", p.text(setting))
		if len(found) == 0 {
			return nil
		}
		if len(found) > 1 {
			b.needsFor(causeSchema.of(found[0].Schema.TypeName), "flat file schema %s has several root elements; check that BizTalk used %s", schemaNames(p.text(setting)), shortened(found[0].Name))
		}
		return found[0]
	}
	return flatSchemas{one("HeaderSpecName"), one("DocumentSpecName"), one("TrailerSpecName")}
}

func (f flatSchemas) source() flatschema.Source {
	byName := map[string]*biztalk.Schema{}
	of := func(r *biztalk.Root) *flatschema.Schema {
		if r == nil {
			return nil
		}
		byName[r.Schema.TypeName] = r.Schema
		return &flatschema.Schema{Name: r.Schema.TypeName, Content: r.Schema.Content, Root: r.Name}
	}
	resolve := func(from, location string) (flatschema.Schema, bool) {
		for _, imported := range byName[from].Imports {
			if imported.Location == location && imported.Schema != nil {
				return *of(&biztalk.Root{Schema: imported.Schema}), true
			}
		}
		return flatschema.Schema{}, false
	}
	return flatschema.Source{Document: *of(f.document), Header: of(f.header), Trailer: of(f.trailer), Resolve: resolve}
}

func disassembleFlatFile(b *stepBuilder, p *properties) {
	b.recoverable = p.flag("RecoverableInterchangeProcessing")
	f, validates := b.flatSchemas(p), p.flag("ValidateDocumentStructure")
	if p.flag("PreserveHeader") && f.header != nil && slices.ContainsFunc(b.c.ports, (*port).assemblesFlatFiles) {
		b.needs("it preserved the header for a flat file assembler; set properties in the split step, and write them in the send port")
	}
	if f.document == nil {
		b.needsLayout(p, mapping("from", "csv", "to", "xml", "keep_name", true))
		b.extractXML()
		return
	}
	if c, err := flatschema.Disassembler(f.source()); b.converted(f, err) {
		b.promoteHeader(f.header, c.Steps[0])
		b.addLayout(f.document.Name+"-in", c)
		if c.PadsWithZeros {
			b.warn("a zero-padded field that holds only zeros is read as empty, following BizTalk's padding rule; compare such a file, and set the field's default in the layout if you need 0")
		}
	}
	if isEnvelope(f.document) {
		b.needsFor(causeSchema.of(f.document.TypeName), "flat file schema %s is also an envelope; check that BizTalk split it", shortened(f.document.TypeName))
	}
	b.types = roots{f.document}
	if b.disassemble(b.types, mapping("bom", true)); validates {
		b.validate(b.types)
	}
}

func (p *port) assemblesFlatFiles() bool {
	return p.pipeline.may(func(k *componentKind) bool { return k.writesFlatFiles })
}

// promoteHeader makes the split step set a header's properties.
func (b *stepBuilder) promoteHeader(header *biztalk.Root, split flatschema.Step) {
	if header == nil {
		return
	}
	b.checkPromotions(roots{header})
	promoted := mapping()
	for _, p := range header.Promotions {
		path, err := messagetypes.ParsePath(p.XPath)
		if err != nil {
			continue // reported above, if it matters
		}
		names := []string{flatschema.HeaderName(fmt.Sprint(split.With["path"]))}
		for _, level := range path.Elements[1:] {
			names = append(names, level.Local)
		}
		if path.Attribute != nil {
			names = append(names, path.Attribute.Local)
		}
		promoted.add(b.c.routing.promoted.name(propertyKey(p.Property)), strings.Join(names, "."), "")
	}
	split.With["properties"] = promoted
}

func assembleFlatFile(b *stepBuilder, p *properties) {
	f, charset, bom := b.flatSchemas(p), targetCharset(p), p.flag("PreserveBom")
	var types roots
	if f.document != nil {
		types = roots{f.document}
	} else if p.text("DocumentSpecName") == "" { // BizTalk finds the schema by the message's type
		types = b.possibleTypes().where(func(r *biztalk.Root) bool { return r.Schema.FlatFile && r != f.header && r != f.trailer })
	}
	if len(types) == 0 {
		b.needsLayout(p, mapping("from", "xml", "to", "csv", "line_endings", "crlf", "keep_name", true))
		return
	}
	if types = b.narrow(types); len(types) == 0 {
		return
	}
	if b.checkPromotions(types); len(types) > 1 || promotes(types[0]) {
		b.add(b.typedStep("assemble", types, mapping("output_encoding", "utf-8")))
	}
	b.forEachType(types, func(r *biztalk.Root) {
		f.document = r
		source := f.source()
		source.Charset = charset
		if c, err := flatschema.Assembler(source); b.converted(f, err) {
			b.writeFlatFile(r, c, bom)
		}
	})
}

func (b *stepBuilder) writeFlatFile(r *biztalk.Root, c *flatschema.Conversion, bom bool) {
	with := c.Steps[len(c.Steps)-1].With
	encoding, _ := with["output_encoding"].(string)
	if bom && (encoding == "" || strings.HasPrefix(strings.ToLower(encoding), "utf")) {
		with["bom"] = true
	}
	b.addLayout(r.Name+"-out", c)
	if c.HasWidths {
		b.warn("a value that exceeds its field's width fails the message, whereas BizTalk truncated it; if recipients expect that, add truncate: true to the layout")
	}
	if encoding != "" || c.HasCodePage {
		return
	}
	// Without a character set of its own, BizTalk's assembler uses that of the received message.
	restore := step("charset", mapping("to", "source", "bom", bom))
	if strings.Contains(string(c.Layout), "width_unit: bytes") {
		restore = failingStep("encoding", "widths count bytes, so set output_encoding in the convert step and remove this step")
	}
	b.add(onlyWhen(quote(messagetypes.SourceEncoding)+" in context", restore))
}

// converted reports a schema that has no layout.
func (b *stepBuilder) converted(f flatSchemas, err error) bool {
	if err != nil {
		b.needsFor(causeSchema.of(f.document.TypeName), "flat file schema %s cannot be converted: %s; write its layout, and add a convert step", shortened(f.document.TypeName), oneLine(err.Error()))
	}
	return err == nil
}

// addLayout generates a layout's file, and adds the steps that use it.
func (b *stepBuilder) addLayout(name string, c *flatschema.Conversion) {
	path, err := b.c.generated.add("layouts", name, ".yaml", c.Layout)
	if err != nil {
		b.needs("layout %v", err)
		return
	}
	for _, s := range c.Steps {
		with, rest := mapping(), maps.Clone(s.With)
		rest["layout"], rest["keep_name"] = path, true
		for _, key := range slices.Concat([]string{"format", "from", "to", "layout"}, slices.Sorted(maps.Keys(rest))) {
			if value, ok := rest[key]; ok {
				with.add(key, value, "")
				delete(rest, key)
			}
		}
		b.splits = b.splits || s.Name == "split"
		b.transform(s.Name, with, path)
	}
}

// needsLayout adds a convert step for the user to complete.
func (b *stepBuilder) needsLayout(p *properties, with *section) {
	b.transform("convert", with)
	if p.text("DocumentSpecName") == "" { // otherwise the schema has been reported
		b.needs("the flat file schema of pipeline %s is unknown; %s, or give the convert step a layout", shortened(b.pipeline.name), importSchemas)
	}
}
