package xmlengine

import (
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
)

// ForStylesheet returns the needs of an xslt step, starting with its engine. The choice never depends
// on what is installed, because every node must produce the same output.
//
// A stylesheet that was written for .NET runs there even without scripts: libxslt rounds numbers
// differently.
func ForStylesheet(info stylesheet.Info, engine string, hasExtensions bool) []Need {
	needs := []Need{Xsltproc}
	if engine == "dotnet" || engine != "libxslt" && (info.Microsoft || hasExtensions) {
		needs[0] = DotNet
	}
	if info.Scripted || hasExtensions {
		needs = append(needs, Scripts)
	}
	if !info.OnlyCSharp() {
		needs = append(needs, Windows)
	}
	return needs
}

// ForStep returns the needs of any step, given its unresolved settings and its files.
func ForStep(step string, with map[string]any, files map[string][]byte) []Need {
	if step == "xsd" {
		return []Need{Xmllint}
	} else if step != "xslt" {
		return nil
	}
	name, _ := with["stylesheet"].(string)
	engine, _ := with["engine"].(string)
	hasExtensions := with["extensions"] != nil && with["extensions"] != ""
	if sheet, err := stylesheet.Load(path.Clean(name), files); err == nil && !strings.Contains(name, "${") {
		return ForStylesheet(sheet.Info, engine, hasExtensions)
	}
	// A reference may select any of the files.
	var all stylesheet.Info
	for _, data := range files {
		info, _ := stylesheet.Inspect(data) // the step refuses a file with an error
		all.Scripted, all.Microsoft = all.Scripted || info.Scripted, all.Microsoft || info.Microsoft
	}
	return ForStylesheet(all, engine, hasExtensions)
}
