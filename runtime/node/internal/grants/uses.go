package grants

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
	"github.com/fairlead-io/fairlead/internal/control/stepconfig"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// use is a resource that a deployment names under a key.
type use struct{ key, kind, value string }

func (u use) resource() string { return u.kind + ":" + u.value }

// collector lists the resources of a deployment. It never resolves a reference.
type collector struct {
	adapters map[string]config.AdapterFacts
	schemas  map[string]map[string]any // by their JSON
	uses     []use
	// archives are the targets of move_to that need no grant, because they lie below their directory.
	archives []string
}

func usesOf(d *config.Deployment, adapters map[string]config.AdapterFacts) []use {
	c := &collector{adapters: adapters, schemas: map[string]map[string]any{}}
	for _, name := range slices.Sorted(maps.Keys(d.Hosts)) {
		c.host("hosts."+name, d.Hosts[name])
	}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l, key := d.ReceiveLocations[name], "receive_locations."+name
		c.endpoint(key+".endpoint", adapters[l.Adapter].ReceiveSchema, l.Endpoint, "get")
		c.steps(key+".steps", l.Steps, d.Files)
		if l.Source != "" {
			c.add(key+".source", Feature, featureSource)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		p, key := d.SendPorts[name], "send_ports."+name
		c.endpoint(key+".endpoint", adapters[p.Adapter].SendSchema, p.Endpoint, "put")
		c.steps(key+".steps", p.Steps, d.Files)
		c.steps(key+".response_steps", p.ResponseSteps, d.Files)
	}
	c.settings("notify", nil, d.Notify.Credentials(), "")
	c.add("notify.url", Server, authority(d.Notify.URL))
	return c.uses
}

func (c *collector) add(key, kind, value string) {
	if value != "" {
		c.uses = append(c.uses, use{key, kind, value})
	}
}

func (c *collector) host(key string, h config.Host) {
	for _, a := range h.Address {
		c.add(key+".address", Address, a.IP)
	}
	for i, d := range h.DependsOn {
		at := fmt.Sprintf("%s.depends_on[%d]", key, i)
		c.add(at+".mount", Directory, d.Mount)
		c.add(at+".port", Server, d.Port)
		c.add(at+".command", Command, strings.Join(d.Command, " "))
	}
	for _, node := range h.PossibleOwners {
		c.add(key+".possible_owners", Node, node)
	}
	if len(h.PossibleOwners) == 0 {
		c.add(key+".possible_owners", Node, "*")
	}
}

func (c *collector) steps(key string, steps []config.Step, files map[string][]byte) {
	for i, s := range steps {
		var schema []byte
		for _, adapter := range slices.Sorted(maps.Keys(c.adapters)) {
			for _, provided := range c.adapters[adapter].Steps {
				if provided.Name == s.Step && (schema == nil || !builtin.StepYields(adapter, s.Step)) {
					schema = provided.Schema
				}
			}
		}
		c.settings(fmt.Sprintf("%s[%d].with", key, i), schema, s.With, "put")
		if slices.Contains(stepconfig.Needs(s, files), xmlengine.Scripts) {
			c.add(fmt.Sprintf("%s[%d].with.stylesheet", key, i), Command, stylesheet.Permission)
		}
	}
}

func (c *collector) endpoint(key string, schema []byte, values map[string]any, direction string) {
	c.settings(key, schema, values, direction)
	if ambient := values["platform_identity"]; ambient != nil && ambient != false {
		c.add(key+".platform_identity", Feature, featureIdentity)
	}
	driver := textOf(values["driver"])
	if driver == "sqlite" || isOpaque(driver) {
		c.add(key+".driver", Feature, featureSQLite)
		c.add(key+".database", File, textOf(values["database"]))
	}
	if driver != "" && len(objectOf(values["options"])) > 0 {
		c.add(key+".options", Feature, featureSQLOptions)
	}
}

func (c *collector) settings(key string, schema []byte, values map[string]any, direction string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		for _, reference := range config.ReferencesIn(values[name]) {
			kind, argument, _ := strings.Cut(reference[len("${"):len(reference)-1], ":")
			c.add(key+"."+name, kind, argument)
		}
	}
	root, known := c.schemas[string(schema)]
	if !known {
		_ = json.Unmarshal(schema, &root) // validation has refused an adapter without a valid schema
		c.schemas[string(schema)] = root
	}
	walker{c, root, direction}.object(key, root, values)
}

// walker finds the resources in the properties that one schema declares.
type walker struct {
	*collector

	root      map[string]any
	direction string // of a queue
}

func (w walker) resolve(schema any) map[string]any {
	if name, ok := strings.CutPrefix(textOf(objectOf(schema)["$ref"]), "#/$defs/"); ok {
		return objectOf(objectOf(w.root["$defs"])[name])
	}
	return objectOf(schema)
}

func (w walker) object(key string, schema any, values map[string]any) {
	declared := objectOf(w.resolve(schema)["properties"])
	for _, name := range slices.Sorted(maps.Keys(values)) {
		about := objectOf(declared[name])
		if about == nil { // such as the name of a header
			continue
		}
		w.property(key, name, about, values)
		w.object(key+"."+name, about, objectOf(values[name]))
		items, _ := values[name].([]any)
		for i, item := range items {
			w.object(fmt.Sprintf("%s.%s[%d]", key, name, i), about["items"], objectOf(item))
		}
	}
}

// kindsByName covers the properties that the schemas of released adapters do not mark.
var kindsByName = map[string]string{
	"agent": File, "known_hosts": File, "ca_file": File, "token_file": File, "credentials_file": File,
	"address": Server, "url": Server, "token_url": Server, "sts_url": Server, "mdn_url": Server, "kdcs": Server, "proxy": Server,
	"listen": Listen, "token_command": Command,
}

func kindOf(name string, about map[string]any) string {
	switch {
	case about[protocol.ListenerKeyword] == protocol.ListenerAddress:
		return Listen
	case kindsByName[name] != "":
		return kindsByName[name]
	case about[protocol.CommandKeyword] == true:
		return Command
	case about[protocol.ReachKeyword] == true:
		return Server
	case about[protocol.LocalPathKeyword] == true && strings.HasSuffix(name, "_file"):
		return File
	case about[protocol.LocalPathKeyword] == true:
		return Directory
	}
	return ""
}

func (w walker) property(parent, name string, about, values map[string]any) {
	key, kind, texts := parent+"."+name, kindOf(name, about), textsOf(values[name])
	if name == "directory" && values["address"] == nil && values["url"] == nil && slices.ContainsFunc(texts, mayBeLocal) { // older file adapters do not mark it
		kind = Directory
	}
	if kind == Command {
		w.add(key, Command, strings.Join(texts, " "))
		if len(objectOf(values["env"])) > 0 {
			w.add(parent+".env", Feature, featureCommandEnv)
		}
		return
	}
	for _, text := range texts {
		switch kind {
		case File:
			w.add(key, File, text)
		case Directory:
			w.add(key, Directory, fixedDir(text))
			w.archive(parent+".move_to", text, textOf(values["move_to"]))
		case Listen:
			w.add(key, Listen, listenPort(text))
		case Server:
			w.server(parent, name, text, textOf(values["queue"]))
		}
	}
}

func (w walker) archive(key, dir, moveTo string) {
	target := moveTarget(dir, moveTo)
	w.add(key, Directory, target)
	if target == "" && moveTo != "" {
		w.archives = append(w.archives, dir+"/"+moveTo)
	}
}

func (w walker) server(parent, name, text, queue string) {
	embedded := strings.HasPrefix(strings.TrimSpace(text), protocol.EmbeddedQueue)
	if embedded || queue != "" && isOpaque(text) { // a reference may resolve to the embedded broker
		w.add(parent+".queue", Queue, queue+":"+w.direction)
	}
	switch key := parent + "." + name; {
	case text == protocol.EmbeddedQueue:
	case strings.HasSuffix(name, "url"):
		w.add(key, Server, authority(text))
	case isOpaque(text): // it may expand to a list
		w.add(key, Server, text)
	default:
		for one := range strings.SplitSeq(text, ",") {
			w.add(key, Server, authority(strings.TrimSpace(one)))
		}
	}
}

func textOf(v any) string {
	text, _ := v.(string)
	return text
}

func objectOf(v any) map[string]any {
	object, _ := v.(map[string]any)
	return object
}

func textsOf(v any) (texts []string) {
	items, isList := v.([]any)
	if !isList && v != nil {
		items = []any{v}
	}
	for _, item := range items {
		texts = append(texts, fmt.Sprint(item))
	}
	return texts
}
