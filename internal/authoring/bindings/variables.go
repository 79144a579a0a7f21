package bindings

import (
	"slices"
	"strconv"
	"strings"
)

// Paths in an application's directory.
const (
	AppFile    = "app.yaml"
	ValuesFile = "values/production.yaml"
	// DataDir has the default folders of file endpoints.
	DataDir = "data"
)

// variables holds an application's addresses. The defaults reach nothing that BizTalk uses, so that
// a trial run cannot consume or send real messages.
type variables struct {
	defaults, production section
	switches             section // the production values that enable locations
	names                names
	byAddress            map[[2]string]string
}

func (c *converter) isApplication() bool { return c.options.Name != "" }

// newName does not shorten the endpoint's name, so that a later import gives it the same variables.
func (v *variables) newName(endpoint, key string) string {
	name := strings.ReplaceAll(endpoint, "-", "_") + "_" + key
	if v.names[name]++; v.names[name] > 1 { // a port has a location's name
		name += "_" + strconv.Itoa(v.names[name])
	}
	if name[0] <= '9' {
		return "_" + name
	}
	return name
}

// enabled returns the variable that switches a ready location on.
func (v *variables) enabled(l *location) string {
	name, comment := v.newName(l.name, "enabled"), ""
	if !l.enabled {
		comment = "disabled in BizTalk"
	}
	v.defaults.add(name, true, "")
	v.switches.add(name, l.enabled, comment)
	return "${var:" + name + "}"
}

// extractAddresses replaces the addresses in an application's endpoint with variables. Endpoints with
// one address share a variable, so that a port still feeds the location that reads its folder.
func (e *entry) extractAddresses(adapter string) {
	if !e.c.isApplication() {
		return
	}
	v := &e.c.variables
	for i, f := range e.settings.fields {
		text, _ := f.value.(string)
		address := text
		if start, _, varies := strings.Cut(text, "{{"); varies && isFolder(f.key) {
			address = start[:max(0, strings.LastIndexAny(start, `/\`))]
		}
		local := e.localAddress(adapter, f.key, address)
		if address == "" || local == "" {
			continue
		}
		key := [2]string{f.key, address}
		if adapter == "file" { // Windows ignores case
			key[1] = strings.ToLower(address)
		} else if local == address { // a name on a server
			key[0] += " at " + e.of
		}
		if v.byAddress[key] == "" {
			v.byAddress[key] = v.newName(e.name, f.key)
			label := strings.ReplaceAll(strings.Trim(strings.Replace(v.byAddress[key], "_"+f.key, "", 1), "_"), "_", "-")
			v.defaults.add(v.byAddress[key], strings.Replace(local, labelMark, label, 1), "")
			v.production.add(v.byAddress[key], address, "")
		}
		e.settings.fields[i].value = "${var:" + v.byAddress[key] + "}" + strings.ReplaceAll(text[len(address):], `\`, "/")
	}
}

func isFolder(key string) bool { return key == "directory" || key == "move_to" }

// labelMark stands for a name that is unique to an address.
const labelMark = "\x00"

// localAddress returns the default for a setting, or "" if the setting is not an address.
func (e *entry) localAddress(adapter, key, address string) string {
	const server = labelMark + ".invalid"
	scheme, _, isURL := strings.Cut(address, "://")
	switch {
	case key == "move_to" && adapter == "file":
		return DataDir + "/" + labelMark + "-archive"
	case key == "directory" && adapter == "file":
		return DataDir + "/" + labelMark
	case key == "known_hosts":
		return "known_hosts"
	case key == "listen":
		return "127.0.0.1" + address
	case key == "address":
		return server
	case key == "proxy" || key == "broker" && isURL:
		return scheme + "://" + server + ":1"
	case key == "broker" && brokerKind(address) == "nats":
		return "nats://" + server
	case key == "url" && e.plainText:
		return "http://" + server
	case key == "url" || key == "token_url":
		return "https://" + server
	case slices.Contains([]string{"directory", "move_to", "share", "database", "container", "to", "cc"}, key):
		return address
	}
	return ""
}

// declare writes the keys that precede an application's hosts.
func (v *variables) declare(root *section, application string) {
	root.add("application", application, "")
	root.add("base_directory", "/srv/"+application, "for relative paths on a cluster; fairlead dev uses this file's directory")
	v.defaults.head = []string{"These defaults are local folders and servers that do not exist. " + ValuesFile + " has BizTalk's addresses."}
	root.add("variables", &v.defaults, "")
}

func (v *variables) valuesFile() (string, error) {
	root := &section{}
	root.add("variables", &section{fields: slices.Concat(v.switches.fields, v.production.fields)}, "")
	return root.document([]string{
		"The addresses that BizTalk used. Edit them, then run: fairlead deploy . --values " + ValuesFile,
		"Never enable a receive location both here and in BizTalk: they would compete for the same messages.",
	})
}
