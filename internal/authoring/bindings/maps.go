package bindings

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// portMap is a map that a port applies.
type portMap struct {
	stylesheet.Info
	name string
	// path is the stylesheet's file, and extensions that of its extension objects, if any.
	path, extensions string
	// err is set if the stylesheet cannot be used.
	err error
	// hadPassword means that a password was removed from the generated stylesheet.
	hadPassword bool
	// sourceType is the message type that the map applies to, or "" if it is unknown.
	sourceType string
	target     *biztalk.Root // nil if unknown
}

// inboundMaps adds a receive port's maps, and then renews the message type and the properties.
func (b *stepBuilder) inboundMaps() {
	if len(b.maps) > 0 && !b.pipeline.setsType() {
		b.needs("has maps, but its pipeline sets no message type; check whether BizTalk applied them")
	}
	// An unknown pipeline most likely ended with an XML disassembler.
	if len(b.maps) > 0 || b.pipeline.may(func(*componentKind) bool { return false }) && b.ediFormat == "" {
		b.extractXML()
	}
	applied := b.addMaps()
	if len(applied) == 0 {
		return
	}
	var targets roots
	for _, m := range applied {
		if m.target != nil {
			targets = targets.with(m.target)
		}
		if m.Method == "text" || m.Method == "html" {
			b.needsFor(causeMap.of(m.name), "inbound map %s does not write XML, so its output has no message type; move it to the send ports", m.name)
		}
	}
	if !slices.ContainsFunc(targets, promotes) {
		b.add(onlyWhen(wasMapped(applied), step("charset", mapping("bom", true))))
		b.extractXML()
		return
	}
	for _, r := range targets.where(isEnvelope) {
		b.needsFor(causeSchema.of(r.TypeName), "an inbound map writes envelope %s; check whether BizTalk split it", shortened(r.TypeName))
	}
	b.disassemble(targets, mapping("bom", true))
	onlyWhen(wasMapped(applied), b.steps[len(b.steps)-1])
}

// outboundMaps adds a send port's maps. Unless the pipeline rewrites it, their output is UTF-8 with a
// byte order mark, and XML has a declaration even if the stylesheet omits it.
func (b *stepBuilder) outboundMaps() {
	applied := b.addMaps()
	if b.pipeline.may(func(k *componentKind) bool { return k.encodes }) {
		return
	}
	var toText, toXML []*portMap
	for _, m := range applied {
		if m.Method == "text" || m.Method == "html" {
			toText = append(toText, m)
		} else {
			toXML = append(toXML, m)
		}
	}
	if len(toText) > 0 {
		b.add(onlyWhen(wasMapped(toText), step("charset", mapping("bom", true))))
	}
	if len(toXML) > 0 { // last, because it changes the message type
		b.add(onlyWhen(wasMapped(toXML), step("assemble", mapping("output_encoding", "utf-8", "bom", true))))
	}
}

// wasMapped returns the condition that one of the maps has applied.
func wasMapped(applied []*portMap) string {
	if len(applied) == 1 {
		return hasType(applied[0].sourceType)
	}
	types := make([]string, len(applied))
	for i, m := range applied {
		types[i] = quote(m.sourceType)
	}
	return fmt.Sprintf("context[%q] in [%s]", messageType, strings.Join(types, ", "))
}

// addMaps adds a step for each map, and returns the usable ones. As in BizTalk, at most one applies
// to a message, because the type that the conditions see does not change between them.
func (b *stepBuilder) addMaps() (applied []*portMap) {
	for i, at := range b.maps {
		if i == maxSteps {
			b.needs("has %d maps, which is more than fit as steps; choose among them in one command step", len(b.maps))
			break
		}
		m := b.c.portMap(at)
		b.changesContent = true
		if problem := b.mapProblem(m); problem != "" {
			b.blockSteps(causeMap.of(m.name), at, "map %s %s", m.name, problem)
			b.add(stepToSupply("map " + m.name)) // its xslt step would make the whole deployment invalid
			continue
		}
		if m.DependsOnCulture && b.c.options.Culture == "" {
			b.blockSteps(causeMap.of("the culture of map scripts"), at, "map %s parses or formats values in the server's culture; pass that of BizTalk's service account, as in --culture en-GB", m.name)
			b.add(stepToSupply("map " + m.name))
			continue
		}
		if slices.ContainsFunc(applied, func(o *portMap) bool { return o.sourceType == m.sourceType }) {
			b.blockSteps(causeMap.of(m.name), at, "map %s has the same source type as another map; remove one of their steps", m.name)
		}
		b.checkMapSchemas(at, m)
		b.addMap(m)
		applied = append(applied, m)
	}
	b.mapTypes(applied)
	return applied
}

func (b *stepBuilder) mapProblem(m *portMap) string {
	switch {
	case errors.Is(m.err, fs.ErrNotExist):
		return "needs its stylesheet; import its assembly with fairlead import biztalk, or save it as " + m.path + " and import again"
	case m.err != nil:
		return "cannot be used: " + oneLine(m.err.Error())
	case m.hadPassword:
		return "has a connection string, whose password was not imported; replace its database access in " + m.path + ", and add an xslt step"
	case m.sourceType == "":
		return "does not show its source message type; add an xslt step for " + m.path + ", with a when condition on " + messageType
	case !m.OnlyCSharp():
		return "has scripts in " + shortened(strings.Join(m.Languages, " and ")) + ", but only C# compiles on every node; rewrite them in " + m.path + ", and add an xslt step"
	case len(m.References) > 0:
		return "reads " + shortened(m.References[0]) + "; add an xslt step for " + m.path + " that lists that file too"
	case m.CallsAssemblies && m.extensions == "":
		return "calls .NET assemblies; install them in secrets.command_dir/" + stylesheet.Permission + ", save its extension object XML as " + extensionsOf(m.path) + " and import again"
	case m.CallsAssemblies && b.c.generated.files[m.extensions] != nil:
		return "calls .NET assemblies; install them in secrets.command_dir/" + stylesheet.Permission + ", and add an xslt step for " + m.path + " with extensions: " + m.extensions
	}
	return ""
}

// checkMapSchemas reports a map whose input or output the other steps would not recognize.
func (b *stepBuilder) checkMapSchemas(at *element, m *portMap) {
	deployed, needsTarget := b.c.schemas.deployed, b.receiving || len(b.pipeline.components) > 0
	if len(deployed) > 0 && (len(deployed.named(m.sourceType)) == 0 || m.target == nil && needsTarget) {
		b.blockSteps(causeMap.of(m.name), at, "the source or target schema of map %s is unknown; import the assemblies of the map and its schemas", m.name)
	}
}

func (b *stepBuilder) addMap(m *portMap) {
	with, files := mapping("stylesheet", m.path), []string{m.path}
	if !m.Microsoft { // custom XSLT ran on .NET too, which formats numbers differently from libxslt
		with.add("engine", "dotnet", "")
	}
	if m.Scripted || m.CallsAssemblies || m.DependsOnCulture {
		b.note("scripted maps need Mono or .NET, and the directory %s in secrets.command_dir, on every node", stylesheet.Permission)
		if culture := b.c.options.Culture; culture != "" {
			with.add("culture", verbatim(culture), "")
		}
	}
	if m.CallsAssemblies {
		with.add("extensions", m.extensions, "")
		files = append(files, m.extensions)
	}
	if m.ReadsClock {
		b.note("map %s uses the time or a random value; give the nodes BizTalk's time zone, and ignore those fields in tests", m.name)
	}
	b.add(onlyWhen(hasType(m.sourceType), step("xslt", with, files...)))
	b.extracted = false
}

// mapTypes replaces the possible message types with those that the maps turn them into.
func (b *stepBuilder) mapTypes(applied []*portMap) {
	if len(b.maps) == 0 {
		return
	}
	var after roots
	for _, r := range b.possibleTypes() {
		if i := slices.IndexFunc(applied, func(m *portMap) bool { return m.sourceType == r.MessageType() }); i >= 0 {
			r = applied[i].target
		}
		if r == nil || len(applied) < len(b.maps) {
			after = nil
			break
		}
		after = after.with(r)
	}
	b.types = after
}

// portMap finds a map in the application, or else its stylesheet in the deployment's directory.
func (c *converter) portMap(at *element) *portMap {
	qualified := cmp.Or(at.attribute("AssemblyQualifiedName"), at.attribute("FullName"), at.attribute("Name"))
	if m := c.stylesheets[qualified]; m != nil {
		return m
	}
	name, _, _ := strings.Cut(cmp.Or(at.attribute("FullName"), at.attribute("Name"), qualified), ",")
	m := &portMap{name: shortened(name), path: "maps/" + fileStem(name) + ".xsl"}
	c.stylesheets[qualified] = m
	var xslt []byte
	if compiled, err := c.schemas.Map(qualified); err == nil {
		xslt, m.err = compiled.XSLT, c.writeMap(m, compiled)
	} else if _, unqualified := c.schemas.Map(name); !errors.Is(unqualified, biztalk.ErrNotFound) {
		m.err = err // the application has several, or another version
	}
	if xslt == nil && m.err == nil {
		xslt, m.err = readMapFile(c.options.Files, m.path)
		if _, err := readMapFile(c.options.Files, extensionsOf(m.path)); err == nil {
			m.extensions = extensionsOf(m.path)
		}
	}
	if m.err == nil {
		m.Info, m.err = stylesheet.Inspect(xslt)
		// Custom XSLT can call extension objects in any namespace.
		m.CallsAssemblies = m.CallsAssemblies || c.generated.files[m.extensions] != nil
		m.sourceType = cmp.Or(m.sourceType, sourceTypeOf(xslt))
	}
	return m
}

// writeMap generates the files of one of the application's maps.
func (c *converter) writeMap(m *portMap, compiled *biztalk.Map) (err error) {
	if len(compiled.Sources) > 1 || len(compiled.Targets) > 1 {
		return errors.New("it has several source or target messages, which only an orchestration can supply")
	}
	if len(compiled.Sources) == 1 && compiled.Sources[0].Root != nil {
		m.sourceType = compiled.Sources[0].Root.MessageType()
	}
	if len(compiled.Targets) == 1 {
		m.target = compiled.Targets[0].Root
	}
	if compiled.XSLT == nil {
		return nil
	}
	xslt := withoutPasswords(compiled.XSLT)
	m.hadPassword = !bytes.Equal(xslt, compiled.XSLT)
	if m.path, err = c.generated.add("maps", compiled.TypeName, ".xsl", xslt); err != nil || len(compiled.Extensions) == 0 {
		return err
	}
	list, err := xml.MarshalIndent(struct {
		XMLName xml.Name                  `xml:"ExtensionObjects"`
		Objects []biztalk.ExtensionObject `xml:"ExtensionObject"`
	}{Objects: compiled.Extensions}, "", "  ")
	if err == nil {
		m.extensions, err = c.generated.add("maps", compiled.TypeName, ".extensions.xml", list)
	}
	return err
}

func extensionsOf(path string) string { return strings.TrimSuffix(path, ".xsl") + ".extensions.xml" }

func readMapFile(files fs.FS, path string) ([]byte, error) {
	if files == nil {
		return nil, fs.ErrNotExist
	}
	if info, err := fs.Stat(files, path); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() {
		return nil, errors.New("it is not a regular file")
	}
	f, err := files.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, config.MaxStepFileBytes+1))
	if len(data) > config.MaxStepFileBytes {
		return nil, fmt.Errorf("it is larger than the limit of %d bytes", config.MaxStepFileBytes)
	}
	return data, err
}

// rootPattern matches the template that BizTalk's mapper writes for the source's root element.
var rootPattern = regexp.MustCompile(`^/(?:([\pL_][\pL\d_.-]*):)?([\pL_][\pL\d_.-]*)$`)

// sourceTypeOf returns the message type that a stylesheet matches, or "".
func sourceTypeOf(xslt []byte) (sourceType string) {
	root, err := new(reader).parse(xslt, 1)
	if err != nil {
		return ""
	}
	namespaces, types := root.namespaces(), map[string]bool{}
	for _, template := range root.all("template") {
		if found := rootPattern.FindStringSubmatch(template.attribute("match")); found != nil {
			sourceType = found[2]
			if found[1] != "" {
				sourceType = cmp.Or(template.namespaces()[found[1]], namespaces[found[1]]) + "#" + found[2]
			}
			types[sourceType] = true
		}
	}
	if len(types) != 1 || strings.HasPrefix(sourceType, "#") || strings.Contains(sourceType, "${") || len(sourceType) > 500 {
		return ""
	}
	return sourceType
}

// namespaces returns the prefixes that an element declares.
func (e *element) namespaces() map[string]string {
	all := map[string]string{}
	for _, a := range e.attributes {
		if a.Name.Space == "xmlns" {
			all[a.Name.Local] = a.Value
		}
	}
	return all
}
