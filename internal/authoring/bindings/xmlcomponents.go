package bindings

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

const confirmPlainXML = importSchemas + ", or pass --plain-xml"

var missingSchemas = causeSchema.of("the application's schemas")

func disassembleXML(b *stepBuilder, p *properties) {
	p.ignore("EnvelopeSpecTargetNamespaces", "DocumentSpecTargetNamespaces", "AtomicInterchangeProcessing")
	if strings.EqualFold(p.values["dtdprocessing"], "Parse") {
		p.ignore("DtdProcessing")
	}
	b.recoverable = p.flag("RecoverableInterchangeProcessing")
	envelopes, documents := b.listedRoots("envelope", p.text("EnvelopeSpecNames")), b.listedRoots("document", p.text("DocumentSpecNames"))
	listsSchemas, validates := p.text("EnvelopeSpecNames")+p.text("DocumentSpecNames") != "", p.flag("ValidateDocument")
	accepted, with := b.acceptedTypes(envelopes, documents), mapping("bom", true)
	if p.flag("AllowUnrecognizedMessage") {
		with.add("allow_unknown", true, "")
	}
	if !listsSchemas && !b.knowsSchemas() {
		b.lacksSchemas("only the schemas show which XML BizTalk accepted, and whether it split envelopes; %s if there are no envelopes and any XML may pass")
	}
	if b.assumesPlainXML() && len(p.names) == 0 {
		b.add(step("validate", mapping("format", "xml")))
		b.extractXML()
		return
	}
	if slices.ContainsFunc(accepted, isEnvelope) {
		b.splits = true
		with.add("keep_name", true, "")
	}
	if validates && len(envelopes) > 0 && b.recoverable {
		b.note("only the documents are validated, not their envelope")
	} else if validates && len(envelopes) > 0 {
		b.validate(accepted)
	}
	b.disassemble(accepted, with)
	b.types = accepted.where(isDocument)
	unrestricted := len(documents) == 0 && len(b.types) == len(b.c.schemas.deployed.where(isDocument))
	b.acceptsDeployed = unrestricted && len(accepted) > 0
	if validates {
		b.validate(documents)
	}
}

// knowsSchemas reports whether the schemas that the pipeline used are known, or confirmed not to matter.
func (b *stepBuilder) knowsSchemas() bool {
	return b.c.options.PlainXML || len(b.c.schemas.deployed) > 0 && !b.pipeline.partial
}

// assumesPlainXML reports whether XML flows run although only their bindings are known. Scripts
// depend on that, and on the default pipelines then leaving the content unchanged.
func (b *stepBuilder) assumesPlainXML() bool {
	return b.c.options.Application == nil && !b.c.options.PlainXML
}

// lacksSchemas takes a format with one verb for the remedy.
func (b *stepBuilder) lacksSchemas(format string) {
	if text := fmt.Sprintf(format, confirmPlainXML); b.assumesPlainXML() {
		b.assume(missingSchemas, text)
	} else {
		b.needsFor(missingSchemas, "%s", text)
	}
}

func (b *stepBuilder) acceptedTypes(envelopes, documents roots) roots {
	// Each list restricts only its own kind, so listed documents may arrive in any deployed envelope.
	accepted := documents.with(envelopes...).with(b.c.schemas.deployed.where(func(r *biztalk.Root) bool {
		return isEnvelope(r) && len(envelopes) == 0 || isDocument(r) && len(documents) == 0
	})...)
	accepted = b.arriving(accepted)
	if len(envelopes) > 1 {
		b.note("its envelopes may be nested in any order; BizTalk required the listed one")
	}
	for _, r := range accepted.where(isEnvelope) {
		switch why := causeSchema.of(r.TypeName); {
		case bodyPath(r) == nil:
			b.refuse(r, why, "the body XPath of envelope schema %s is not a plain path; add steps that split it", shortened(r.TypeName))
		case slices.Contains(documents, r) && !slices.Contains(envelopes, r):
			b.needsFor(why, "envelope schema %s is listed as a document schema; check that BizTalk split it", shortened(r.TypeName))
		}
	}
	return accepted
}

func (b *stepBuilder) disassemble(types roots, with *section) {
	b.checkPromotions(types)
	b.add(b.typedStep("disassemble", types, with))
	b.changesContent, b.extracted = true, true
}

func validateXML(b *stepBuilder, p *properties) {
	p.ignore("DocumentSpecTargetNamespaces")
	if p.flag("RecoverableInterchangeProcessing") != b.recoverable && b.splits {
		b.needs("its disassembler and validator differ in recoverable interchange processing, but on_bad_part applies to all steps; choose its value")
	}
	b.requireDesign()
	types := b.listedRoots("validation", p.text("DocumentSpecName")+"|"+p.text("DocumentSpecNames"))
	b.onlyValidates = !b.extracted
	if len(types) > 0 {
		b.validateListed(types)
		return
	}
	b.types = b.possibleTypes()
	b.validate(b.types)
}

// validateListed adds the steps for a validator that lists its schemas, and so ignores XML in other namespaces.
func (b *stepBuilder) validateListed(types roots) {
	arriving := b.publishedTypes()
	if arriving == nil {
		b.add(step("validate", mapping("format", "xml")))
		b.extracted = false // an unrecognized message may have no type yet
		b.extractXML()
	}
	first := len(b.steps)
	b.validate(types)
	if arriving != nil && !slices.ContainsFunc(arriving, func(name string) bool { return len(types.named(name)) == 0 }) {
		return
	}
	var tests []string
	for _, r := range types {
		if value := "context[" + quote(messageType) + "]"; r.Schema.TargetNamespace == "" {
			tests = append(tests, "!"+value+`.contains("#")`)
		} else {
			tests = append(tests, value+".startsWith("+quote(r.Schema.TargetNamespace+"#")+")")
		}
	}
	for _, s := range b.steps[first:] {
		onlyWhen("("+strings.Join(slices.Compact(tests), " || ")+")", s)
	}
	b.warn("XML outside the namespaces of the validator's schemas passes unvalidated, as in BizTalk; remove the xsd step's condition to refuse it")
}

func assembleXML(b *stepBuilder, p *properties) {
	p.ignore("EnvelopeSpecTargetNamespaces", "DocumentSpecTargetNamespaces")
	if !b.knowsSchemas() {
		b.lacksSchemas("only the schemas show which XML BizTalk sent, and whether it filled empty fields from properties; %s if it filled none and any XML may pass")
		if b.assumesPlainXML() && len(p.names) == 0 {
			return
		}
	}
	types, with := b.listedRoots("document", p.text("DocumentSpecNames")), assemblerOutput(p)
	if len(types) > 0 {
		b.types = types
	} else {
		types = b.c.schemas.deployed
	}
	b.checkPromotions(b.possibleTypes())
	envelopes, onEnvelope := b.listedRoots("envelope", p.text("EnvelopeDocSpecNames")), p.number("ProcessingInstructionsScope") != 0
	if len(envelopes) > 0 {
		if onEnvelope && p.text("XmlAsmProcessingInstructions") != "" {
			b.needs("BizTalk put processing instructions before the envelope, but assemble puts them before the document; move them to a second assemble step")
		}
		b.wrapIn(envelopes.where(isEnvelope), with)
		types, b.types = types.with(envelopes...), envelopes
	}
	b.add(b.typedStep("assemble", types, with))
	b.changesContent, b.extracted = true, len(envelopes) == 0
}

// assemblerOutput returns the settings for the encoding and the prolog.
func assemblerOutput(p *properties) *section {
	const appendInstructions, ignoreInstructions = 0, 2
	with := mapping("bom", !p.off("PreserveBom"))
	if charset := targetCharset(p); charset != "" {
		with.add("output_encoding", verbatim(charset), "")
	}
	if p.off("AddXmlDeclaration") {
		with.add("declaration", false, "")
	}
	option := p.number("ProcessingInstructionsOptions")
	if option != appendInstructions {
		with.add("drop_instructions", true, "")
	}
	if text := p.text("XmlAsmProcessingInstructions"); text != "" && option != ignoreInstructions {
		with.inline = false
		with.add("instructions", verbatim(text), "")
	}
	return with
}

func (b *stepBuilder) wrapIn(envelopes roots, with *section) {
	if len(envelopes) != 1 {
		b.needs("its XML assembler does not have exactly one envelope; add an assemble step for each")
		return
	}
	r := envelopes[0]
	if b.checkPromotions(envelopes); promotes(r) && len(b.maps) > 0 && slices.ContainsFunc(b.possibleTypes(), promotes) {
		b.needs("its envelope is filled with the properties from before the map; check whether BizTalk used those of the map's output")
	}
	instance, err := b.c.schemas.emptyEnvelope(r)
	if err != nil {
		b.needsFor(causeSchema.of(r.TypeName), "envelope schema %s: %v; copy an envelope from BizTalk's output to envelope in the assemble step", shortened(r.TypeName), err)
		return
	}
	with.inline = false
	with.add("envelope", verbatim(instance), "")
}

// pageInName matches the pipeline designer's names, such as "Western-European (1252)".
var pageInName = regexp.MustCompile(`\((\d+)\)$`)

var codePages = map[int]string{65001: "utf-8", 1200: "utf-16le", 1201: "utf-16be", 20127: "us-ascii", 20866: "koi8-r"}

// targetCharset returns an assembler's character set, or "". The name wins over the code page,
// because bindings override only the name.
func targetCharset(p *properties) string {
	const iso8859 = 28590
	name, page := strings.ToLower(p.text("TargetCharset")), p.number("TargetCodePage")
	if found := pageInName.FindStringSubmatch(name); found != nil {
		page, _ = strconv.Atoi(found[1]) // an overflow becomes an unknown page
	} else if name == "utf-16" || name == "unicode" {
		return "utf-16le" // the byte order mark has its own setting
	} else if name != "" && name != "(none)" {
		return name
	}
	switch {
	case page == 0 || codePages[page] != "":
		return codePages[page]
	case page > iso8859 && page <= iso8859+16:
		return "iso-8859-" + strconv.Itoa(page-iso8859)
	}
	return "cp" + strconv.Itoa(page)
}
