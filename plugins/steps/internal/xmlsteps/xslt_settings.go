package xmlsteps

import (
	"context"
	"encoding/xml"
	"fmt"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

type xsltSettings struct {
	Stylesheet      string            `json:"stylesheet" jsonschema:"required,minLength=1" jsonschema_description:"XSLT 1.0 file. List it, and all that it imports, includes or reads, under the step's files."`
	Parameters      map[string]string `json:"parameters,omitempty" jsonschema_description:"Values for the stylesheet's top-level parameters."`
	Engine          string            `json:"engine,omitempty" jsonschema:"enum=libxslt,enum=dotnet" jsonschema_description:"XSLT engine. Default: dotnet if the stylesheet declares Microsoft's XSLT namespace, as BizTalk maps do, or if extensions is set; otherwise libxslt."`
	Culture         string            `json:"culture,omitempty" jsonschema_description:"For dotnet: the culture for parsing, formatting and sorting, such as en-GB. Required if a script depends on it. Default: invariant."`
	Extensions      string            `json:"extensions,omitempty" jsonschema_description:"For dotnet: BizTalk's extension object XML, which names the classes that the map calls. List it under the step's files."`
	StripWhitespace bool              `json:"strip_whitespace,omitempty" jsonschema_description:"For dotnet: ignore text in the message that is only whitespace, like a BizTalk host with Legacy whitespace behavior."`
	MaxOutput       int64             `json:"max_output" jsonschema:"minimum=1,default=1073741824" jsonschema_description:"Maximum size of the new content, in bytes."`
	formats.Input
	Limits
}

// ValidateFiles compiles the stylesheet.
func (s xsltSettings) ValidateFiles(files map[string][]byte) error {
	if strings.Contains(s.Culture, "${") { // references are resolved only when the step is opened
		s.Culture = invariantCulture
	}
	step, err := s.newStep(sdk.StepEnv{Files: files})
	if err != nil {
		return err
	}
	defer step.engine.close()
	return validate("stylesheet", func(ctx context.Context) error {
		if missing := step.needs[0].Check(""); missing != nil {
			return missing
		}
		return step.engine.compile(ctx)
	})
}

const invariantCulture = "invariant"

// checkAgainst checks that the settings fit the stylesheet.
func (s xsltSettings) checkAgainst(sheet *stylesheet.Sheet, engine xmlengine.Need) error {
	switch libxslt := engine == xmlengine.Xsltproc; {
	case libxslt && (sheet.Scripted || sheet.CallsAssemblies):
		return sdk.PropertyErrorf("engine", "%s calls .NET code, which libxslt cannot run; set engine: dotnet", s.Stylesheet)
	case libxslt && (s.Extensions != "" || s.Culture != "" || s.StripWhitespace):
		return sdk.PropertyErrorf("engine", "libxslt does not support culture, extensions or strip_whitespace; set engine: dotnet")
	case libxslt && sheet.LaterVersion != "":
		return sdk.PropertyErrorf("stylesheet", `%s uses XSLT %.10s, parts of which libxslt would silently skip; declare version="1.0" if that is sufficient, or run Saxon in a command step, as the e-invoice recipe does`, s.Stylesheet, sheet.LaterVersion)
	case !sheet.OnlyCSharp() && runtime.GOOS != "windows":
		return sdk.PropertyErrorf("stylesheet", "%s has scripts in %s, but Mono compiles only C#; rewrite them in C#, or use Windows nodes", s.Stylesheet, strings.Join(sheet.Languages, " and "))
	case sheet.DependsOnCulture && s.Culture == "":
		return sdk.PropertyErrorf("culture", "%s parses or formats dates or numbers in the server's culture; set culture to that of the original server, such as en-GB, or to invariant", s.Stylesheet)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Parameters)) {
		if !slices.Contains(sheet.Parameters, name) || !xmlscan.IsName(name) {
			return sdk.PropertyErrorf("parameters."+name, "must be the name of a top-level xsl:param in %s, without a prefix", s.Stylesheet)
		}
	}
	return nil
}

// extensionObject is an entry of BizTalk's extension object XML.
type extensionObject struct {
	Namespace    string `xml:",attr"`
	AssemblyName string `xml:",attr"`
	ClassName    string `xml:",attr"`
}

func (s xsltSettings) extensionObjects(sheet *stylesheet.Sheet, files map[string][]byte) ([]extensionObject, error) {
	var list struct {
		XMLName xml.Name          `xml:"ExtensionObjects"`
		Objects []extensionObject `xml:"ExtensionObject"`
	}
	if s.Extensions != "" {
		data, ok := files[path.Clean(s.Extensions)]
		if !ok {
			return nil, fmt.Errorf("%s is not listed under the step's files; add it there", s.Extensions)
		}
		data, err := text.DecodeXML(data)
		if err == nil {
			err = xml.Unmarshal(data, &list)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.Extensions, err)
		}
	}
	for _, space := range sheet.ExtensionNamespaces {
		if !slices.ContainsFunc(list.Objects, func(o extensionObject) bool { return o.Namespace == space }) {
			return nil, fmt.Errorf("%s calls %s, which has no extension object; set extensions to the map's extension object XML", s.Stylesheet, space)
		}
	}
	return list.Objects, nil
}
