package bindings

import (
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// sourceName is the placeholder for a file's original name, which depends on the adapter that
// received it.
type sourceName struct {
	adapter     string // Fairlead adapter name
	placeholder string
}

// noFile stands for sources whose items have no file name.
var noFile = sourceName{"", "{{fairlead.id}}"}

var macro = regexp.MustCompile(`%[A-Za-z][A-Za-z0-9_.]*%`)

// adapterOf returns the Fairlead adapter for a location.
func (l *location) adapterOf() string {
	if strings.EqualFold(l.adapter, "FILE") && isShare(l.address) {
		return "smb"
	}
	return strings.ToLower(l.adapter)
}

// fileNames returns the placeholders that replace a port's %SourceFileName%. A port that gets
// files from several adapters is split into one port per adapter.
func (c *converter) fileNames(p *port) (found []sourceName) {
	texts := []string{p.address, p.props.values["targetfilename"], p.props.values["filename"], p.props.values["subject"]}
	if p.secondary != nil {
		texts = append(texts, p.secondary.address, p.secondary.props.values["targetfilename"])
	}
	if !strings.Contains(strings.ToLower(strings.Join(texts, " ")), "%sourcefilename%") {
		return []sourceName{noFile}
	}
	for _, l := range c.x.locations {
		if _, served := c.receivers()[strings.ToUpper(l.adapter)]; !served || !c.reaches(l.name, p.name) {
			continue
		}
		source := noFile
		if a := l.adapterOf(); slices.Contains([]string{"file", "smb", "ftp", "sftp"}, a) {
			source = sourceName{a, "{{" + a + ".name}}"}
		}
		if !slices.Contains(found, source) {
			found = append(found, source)
		}
	}
	if len(found) == 0 {
		return []sourceName{noFile}
	}
	return found
}

// split redirects the routes for one adapter's messages to a separate port, and returns that
// port's name.
func (c *converter) split(p *port, source sourceName) string {
	suffix := source.adapter
	if suffix == "" {
		suffix = "other"
	}
	name := c.x.portNames.of(p.name+"-"+suffix, "port")
	for i, r := range slices.Clone(c.routeList) {
		at := slices.Index(r.to, p.name)
		if at < 0 {
			continue
		}
		j := slices.IndexFunc(c.x.locations, func(l *location) bool { return l.name == r.location })
		if j < 0 {
			c.entry(&p.endpoint, p.name).note("a route that matches any location sends it files from several adapters, and %%SourceFileName%% cannot be resolved for those from %s; write one route per adapter", suffix)
			continue
		}
		files := slices.Contains([]string{"file", "smb", "ftp", "sftp"}, c.x.locations[j].adapterOf())
		if adapter := c.x.locations[j].adapterOf(); adapter == source.adapter || source == noFile && !files {
			c.routeList[i].to = slices.Clone(r.to)
			c.routeList[i].to[at] = name
		}
	}
	return name
}

// template converts BizTalk macros in text to Fairlead placeholders.
func (e *entry) template(text string, source sourceName) string {
	e.variables(text)
	return macro.ReplaceAllStringFunc(escaped(text), func(found string) string {
		switch strings.ToLower(found) {
		case "%sourcefilename%":
			if source == noFile {
				e.note("%s was replaced by {{fairlead.id}}, because the source's messages have no file name", found)
			}
			return source.placeholder
		case "%destinationparty%", "%destinationpartyid%", "%destinationpartyqualifier%", "%sourcepartyqualifier%":
			e.note("%s has no equivalent, because Fairlead has no parties", found)
			return e.name
		}
		if today, ok := config.Placeholder(found); ok {
			return today
		}
		return found // not a macro: names may contain percent signs
	})
}

// fixed reports whether a name is the same for all messages.
func fixed(name string) bool { return !strings.Contains(name, "{{") && !strings.Contains(name, "${") }
