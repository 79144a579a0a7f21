package bindings

import (
	"cmp"
	"strings"
)

// componentKind is a known pipeline component.
type componentKind struct {
	// convert adds the equivalent steps. Settings that it neither reads nor ignores make the
	// endpoint incomplete.
	convert             func(b *stepBuilder, p *properties)
	setsType, parsesEDI bool
}

// componentKinds lists the known components by their lowercase class names. Those for zip files and
// archives are not part of BizTalk, but widely used.
var componentKinds = map[string]*componentKind{
	"xmldasmcomp":     {convert: disassembleXML, setsType: true},
	"xmlasmcomp":      {convert: assembleXML},
	"xmlvalidator":    {convert: func(b *stepBuilder, p *properties) { p.ignore("DocumentSpecNames"); b.needsSchema() }},
	"partyres":        {convert: func(_ *stepBuilder, p *properties) { p.ignore("AllowByCertName", "AllowBySID") }},
	"ffdasmcomp":      {convert: disassembleFlatFile, setsType: true},
	"ffasmcomp":       {convert: assembleFlatFile},
	"jsondecoder":     {convert: translateJSON},
	"jsonencoder":     {convert: translateJSON},
	"edidisassembler": {convert: disassembleEDI, setsType: true, parsesEDI: true},
	"ediassembler":    {convert: assembleEDI},

	"unzipbatch":         {convert: unzip},
	"zipfile":            {convert: zipFile},
	"gzip":               {convert: gzipFile},
	"localfolderarchive": {convert: archiveIn("Folder", "PerformBackup")},
	"filearchive":        {convert: archiveIn("ArchiveTo", "")},
}

func disassembleXML(b *stepBuilder, p *properties) {
	b.recoverable = p.flag("RecoverableInterchangeProcessing")
	if envelopes := p.text("EnvelopeSpecNames"); envelopes != "" {
		b.split(mapping("format", "xml"))
		b.needs("set path in the split step to the body XPath of envelope schema %s, followed by /*", schemaNames(envelopes))
	} else {
		b.add(step("validate", mapping("format", "xml"))) // extract would pass a truncated document
		b.note("XML messages are not split; if their schema is an envelope, add a split step with its body XPath")
	}
	if p.flag("ValidateDocument") {
		b.needsSchema()
	}
	switch schemas := p.text("DocumentSpecNames"); {
	case p.flag("AllowUnrecognizedMessage"):
		b.note("BizTalk also let unrecognized messages pass; here, content that is not XML fails")
	case schemas != "":
		b.note("BizTalk accepted only messages of schema %s; here, any well-formed XML is routed", schemaNames(schemas))
	default:
		b.note("BizTalk suspended messages that had no deployed schema; here, any well-formed XML is routed")
	}
	b.extractXML()
}

func assembleXML(b *stepBuilder, p *properties) {
	p.ignore("DocumentSpecNames", "AddXmlDeclaration", "PreserveBom", "ProcessingInstructionsScope")
	b.note("XML is sent as it is; BizTalk's XML assembler rewrote its declaration, encoding and byte order mark, and could copy properties into it")
}

func disassembleFlatFile(b *stepBuilder, p *properties) {
	b.recoverable = p.flag("RecoverableInterchangeProcessing")
	b.transform("convert", mapping("from", "csv", "to", "xml"))
	b.needsLayout(p)
	b.extractXML()
}

func assembleFlatFile(b *stepBuilder, p *properties) {
	b.transform("convert", mapping("from", "xml", "to", "csv", "line_endings", "crlf"))
	b.needsLayout(p)
}

// translateJSON adds no step, because convert does not translate between JSON and XML.
func translateJSON(b *stepBuilder, p *properties) {
	p.ignore(p.names...)
	b.changesContent, b.extracted = true, false
	b.needs("BizTalk translated between JSON and XML; add a command step for that, or keep the messages in one format")
}

func disassembleEDI(b *stepBuilder, p *properties) {
	format := b.ediFormat
	if format == "" {
		format = "x12"
		b.note("the export does not say which EDI standard it receives; for EDIFACT, change format to edifact")
	}
	if !p.flag("PreserveInterchange") {
		b.split(mapping("format", format))
		b.recoverable = true // BizTalk's default is to suspend only the bad transaction sets
	}
	b.add(step("extract", mapping("format", format)))
	p.ignore(p.names...)
	// The steps need no guard, because they are right for recipients that read EDI.
	b.lacksAt(b.pipeline.at, "BizTalk translated EDI to XML, validated it and sent acknowledgments; here, it stays EDI, so add a command step if recipients or maps need XML")
}

func assembleEDI(b *stepBuilder, p *properties) {
	p.ignore(p.names...)
	b.needs("BizTalk translated XML to EDI, with envelopes and control numbers from the agreement; add a command step for that, unless the messages are already EDI")
}

func unzip(b *stepBuilder, _ *properties) { b.split(mapping("format", "zip")) }

func zipFile(b *stepBuilder, p *properties) {
	extension := p.text("FileExtension")
	if !b.isOn(p, "Enabled") {
		return
	}
	b.transform("compress", mapping("format", "zip"))
	if extension == "" {
		b.needs("the export does not have the extension of zip files; order.xml now becomes order.xml.zip, so check that, or add a set step")
		return
	}
	// compress appends .zip to the name, whereas the component replaced the extension.
	const stem = `filename.substring(0, filename.size() - 4)`
	b.add(step("set", mapping("filename", `(`+stem+`.contains(".") ? filename.substring(0, `+stem+`.lastIndexOf(".")) : `+stem+`) + `+escaped(quote(extension)))))
}

func gzipFile(b *stepBuilder, _ *properties) {
	if b.receiving {
		b.transform("decompress", mapping("format", "gzip"))
	} else {
		b.transform("compress", mapping("format", "gzip"))
	}
}

// archiveIn converts a component that copies each message to a folder. Its arguments are the names
// of the component's settings.
func archiveIn(folder, enabled string) func(*stepBuilder, *properties) {
	return func(b *stepBuilder, p *properties) {
		switch dir := p.text(folder); {
		case enabled != "" && p.off(enabled):
		case dir == "":
			b.lacksAt(b.pipeline.at, "pipeline %s archives messages, but the folder is not in the export; add a send port for it", shortened(b.pipeline.name))
		case enabled == "" || b.isOn(p, enabled):
			b.archiveTo = append(b.archiveTo, archive{folder: dir, steps: b.steps[:len(b.steps):len(b.steps)]})
		}
	}
}

// isOn reads the setting that enables a component. If it is not in the export, the component counts
// as enabled, and the endpoint as incomplete.
func (b *stepBuilder) isOn(p *properties, name string) bool {
	if p.text(name) == "" && !b.pipeline.opaque {
		b.needs("check that %s is set in the design of pipeline %s; the export does not have it", name, shortened(b.pipeline.name))
	}
	return !p.off(name)
}

func (b *stepBuilder) needsSchema() {
	b.needs("validated messages against their XSD schemas, which are not in the export; add a command step that runs xmllint")
}

func (b *stepBuilder) needsLayout(p *properties) {
	p.ignore("ValidateDocumentStructure", "PreserveBom")
	b.needs("complete the convert step with the fields, delimiter or widths, root, record and namespace of flat file schema %s", cmp.Or(schemaNames(p.text("DocumentSpecName")), "in pipeline "+shortened(b.pipeline.name)))
}

// schemaNames formats a list of schemas without their assemblies.
func schemaNames(list string) string {
	all := strings.Split(list, "|")
	for i, name := range all {
		all[i], _, _ = strings.Cut(name, ",")
	}
	return shortened(strings.Join(all, ", "))
}
