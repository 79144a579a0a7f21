package bindings

import "strings"

// componentKind is a known pipeline component.
type componentKind struct {
	// convert adds the equivalent steps. Settings that it neither reads nor ignores make the
	// endpoint incomplete.
	convert             func(b *stepBuilder, p *properties)
	setsType, parsesEDI bool
	sets                map[string]string // the properties that the components file lists
	writesFlatFiles     bool
	writesMIME          bool
	encodes             bool // decides the encoding of the output
	thirdParty          bool
	as2                 bool
}

// componentKinds lists the known components by their lowercase class names. Those for zip files and
// archives are not part of BizTalk, but widely used.
var componentKinds = map[string]*componentKind{
	"xmldasmcomp":     {convert: disassembleXML, setsType: true},
	"xmlasmcomp":      {convert: assembleXML, encodes: true},
	"xmlvalidator":    {convert: validateXML, setsType: true},
	"partyres":        {convert: func(_ *stepBuilder, p *properties) { p.ignore("AllowByCertName", "AllowBySID") }},
	"ffdasmcomp":      {convert: disassembleFlatFile, setsType: true},
	"ffasmcomp":       {convert: assembleFlatFile, writesFlatFiles: true, encodes: true},
	"jsondecoder":     {convert: decodeJSON},
	"jsonencoder":     {convert: encodeJSON, encodes: true},
	"edidisassembler": {convert: disassembleEDI, setsType: true, parsesEDI: true},
	"ediassembler":    {convert: assembleEDI},

	"mime_smime_decoder": {convert: decodeMIME},
	"mime_smime_encoder": {convert: encodeMIME, writesMIME: true},

	"as2decoder":      {convert: convertAS2Component, as2: true},
	"as2disassembler": {convert: convertAS2Component, as2: true},
	"as2encoder":      {convert: convertAS2Component, as2: true},

	"unzipbatch":         {convert: unzip, thirdParty: true},
	"zipfile":            {convert: zipFile, thirdParty: true},
	"gzip":               {convert: gzipFile, thirdParty: true},
	"localfolderarchive": {convert: archiveIn("Folder", "PerformBackup"), thirdParty: true},
	"filearchive":        {convert: archiveIn("ArchiveTo", ""), thirdParty: true},
}

// kindOf returns nil for an unknown component, including a custom one with the name of a stock one.
func kindOf(name string) *componentKind {
	kind := componentKinds[strings.ToLower(typeName(name))]
	if kind != nil && !kind.thirdParty && strings.Contains(name, ".") && !strings.HasPrefix(name, "Microsoft.BizTalk.") {
		return nil
	}
	return kind
}

func disassembleEDI(b *stepBuilder, p *properties) {
	format := b.ediFormat
	if format == "" {
		format = "x12"
		b.note("the export does not say which EDI standard it receives; for EDIFACT, change format to edifact")
	}
	if !p.flag("PreserveInterchange") {
		b.split(mapping("format", format, "keep_name", true))
		b.recoverable = true // BizTalk's default is to suspend only the bad transaction sets
	}
	b.add(step("extract", mapping("format", format)))
	p.ignore(p.names...)
	// The steps need no guard, because they are right for recipients that read EDI.
	b.block(causeComponent.of("EDI disassembler"), b.pipeline.at, "BizTalk translated EDI to XML, validated it and sent acknowledgments; here, it stays EDI, so add a command step if recipients or maps need XML")
}

func assembleEDI(b *stepBuilder, p *properties) {
	p.ignore(p.names...)
	b.needsFor(causeComponent.of("EDI assembler"), "BizTalk translated XML to EDI, with envelopes and control numbers from the agreement; add a command step for that, unless the messages are already EDI")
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
			b.archive(archive{folder: dir})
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

// schemaNames formats a list of schemas without their assemblies.
func schemaNames(list string) string {
	all := strings.Split(list, "|")
	for i, name := range all {
		all[i], _, _ = strings.Cut(name, ",")
	}
	return shortened(strings.Join(all, ", "))
}
