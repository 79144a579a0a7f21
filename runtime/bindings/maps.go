package bindings

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// stylesheet describes the XSLT file of a map.
type stylesheet struct {
	// err is set if the file cannot be used.
	err error
	// sourceType is the message type that the map applies to, or "" if it is unknown.
	sourceType string
	// callsAssemblies means that the map uses .NET code that is not in the stylesheet.
	callsAssemblies bool
	// extensions is the path of the file that lists those assemblies, if it exists.
	extensions string
}

var unsafeInFileName = regexp.MustCompile(`[^A-Za-z0-9_.-]+`)

// inboundMaps adds a receive port's maps, and then extracts the new message type for routing.
func (b *stepBuilder) inboundMaps() {
	if len(b.maps) > 0 && !b.pipeline.setsType() {
		b.needs("has maps, but its pipeline sets no message type; check whether BizTalk applied them")
	}
	// An unknown pipeline most likely ended with an XML disassembler.
	if len(b.maps) > 0 || b.pipeline.may(func(*componentKind) bool { return false }) && b.ediFormat == "" {
		b.extractXML()
	}
	if len(b.maps) > 0 {
		b.addMaps()
		b.extractXML()
	}
}

// addMaps adds a step for each map. As in BizTalk, at most one applies to a message, because the
// type that the conditions see does not change between them.
func (b *stepBuilder) addMaps() {
	var types []string
	for i, m := range b.maps {
		if i == maxSteps {
			b.needs("has %d maps, which is more than fit as steps; choose among them in one command step", len(b.maps))
			break
		}
		name, _, _ := strings.Cut(cmp.Or(m.attribute("FullName"), m.attribute("Name"), m.attribute("AssemblyQualifiedName")), ",")
		file := unsafeInFileName.ReplaceAllString(name, "_")
		path := "maps/" + cmp.Or(strings.TrimLeft(file[max(0, len(file)-200):], ".-"), "map") + ".xsl"
		sheet := b.c.stylesheet(path)
		b.checkMap(m, shortened(name), path, sheet)
		if sheet.sourceType != "" && slices.Contains(types, sheet.sourceType) {
			b.unfinished(m, "map %s has the same source type as another map; remove one of their steps", shortened(name))
		}
		types = append(types, sheet.sourceType)
		b.add(mapStep(path, sheet))
		b.changesContent, b.extracted = true, false
	}
}

func (b *stepBuilder) checkMap(at *element, name, path string, sheet stylesheet) {
	switch {
	case errors.Is(sheet.err, fs.ErrNotExist):
		b.unfinished(at, "map %s needs its stylesheet; save it as %s and import again", name, path)
	case sheet.err != nil:
		b.unfinished(at, "map %s cannot use %s: %s", name, path, shortened(sheet.err.Error()))
	case sheet.sourceType == "":
		b.unfinished(at, "map %s: cannot determine the source message type from %s; add a when condition on %s to its step", name, path, messageType)
	case sheet.callsAssemblies && sheet.extensions == "":
		b.unfinished(at, "map %s calls .NET assemblies; install them for biztalk-map, save its extension object XML as %s and import again", name, extensionsOf(path))
	default:
		b.note("maps need the biztalk-map program in secrets.command_dir on every node")
	}
}

func mapStep(path string, sheet stylesheet) *section {
	s := &section{}
	s.add("step", "command", "")
	if sheet.sourceType != "" {
		s.add("when", compare(quote(messageType), statement{op: "==", value: sheet.sourceType}), "")
	} else {
		s.head = append(s.head, `To complete this step, add when: context["`+messageType+`"] == "NAMESPACE#ROOT"`)
	}
	switch {
	case sheet.err != nil: // a listed file must exist, or the deployment is invalid
		s.head = append(s.head, "and files: ["+path+"]")
	case sheet.extensions != "":
		s.add("files", []string{path, sheet.extensions}, "")
	default:
		s.add("files", []string{path}, "")
	}
	s.add("with", mapping("run", []string{"biztalk-map", path}), "")
	return s
}

func (c *converter) stylesheet(path string) stylesheet {
	sheet, ok := c.stylesheets[path]
	if !ok {
		if data, err := readMapFile(c.options.Files, path); err != nil {
			sheet.err = err
		} else {
			sheet = inspectStylesheet(data)
		}
		if _, err := readMapFile(c.options.Files, extensionsOf(path)); err == nil {
			sheet.extensions = extensionsOf(path)
		}
		c.stylesheets[path] = sheet
	}
	return sheet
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

func inspectStylesheet(data []byte) (sheet stylesheet) {
	root, err := new(reader).parse(data, 1)
	if err != nil {
		return stylesheet{err: err}
	}
	if root.name != "stylesheet" && root.name != "transform" {
		return stylesheet{err: fmt.Errorf("the root element is <%s>, not <xsl:stylesheet>; use Validate Map in Visual Studio to get the XSLT of a .btm file", root.name)}
	}
	namespaces := root.namespaces()
	for _, uri := range namespaces {
		sheet.callsAssemblies = sheet.callsAssemblies || strings.HasPrefix(uri, "http://schemas.microsoft.com/BizTalk/2003/ScriptNS")
	}
	types := map[string]bool{}
	for _, template := range root.all("template") {
		if found := rootPattern.FindStringSubmatch(template.attribute("match")); found != nil {
			sheet.sourceType = found[2]
			if found[1] != "" {
				sheet.sourceType = cmp.Or(template.namespaces()[found[1]], namespaces[found[1]]) + "#" + found[2]
			}
			types[sheet.sourceType] = true
		}
	}
	if len(types) != 1 || strings.HasPrefix(sheet.sourceType, "#") || strings.Contains(sheet.sourceType, "${") || len(sheet.sourceType) > 500 {
		sheet.sourceType = ""
	}
	return sheet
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
