package config

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
)

// Files that were written for release 0.8.0 may have the line defaults, and settings that selected an
// earlier behavior. Parsing accepts them where they ask for what happens anyway.

const (
	defaultsKey = "defaults"
	// LastDefaults is the version whose values are the only defaults.
	LastDefaults = "0.8"
)

// retiredSetting is a setting of which only one value is left.
type retiredSetting struct {
	// owners are the bundled adapters that had it.
	owners []string
	// value is nil if no value changes a result.
	value any
	// remedy is for a file with another value.
	remedy string
}

var (
	fileAdapters = []string{"azureblob", "file", "ftp", "s3", "sftp", "smb"}
	stepsPlugin  = []string{builtin.StepsPlugin}
)

// retiredProperties were in endpoint and with.
var retiredProperties = map[string]retiredSetting{
	"attachment_names":   {fileAdapters, true, "set name: \"{{fairlead.id}}\" for files without an attachment's name"},
	"closed_skips_pause": {[]string{"file"}, "if_unset", "remove max_write_pause too if closed files should not wait"},
	"relay_pages":        {[]string{"http"}, false, "set expect: {content_type: text/html} if the service answers with pages"},
	"jms_names":          {[]string{"queue"}, true, "have consumers read the names that JMS allows, such as Fairlead_Context_file_name"},
	"omit_credentials":   {[]string{"queue"}, true, "list a credential by its full name in headers to send it"},
	"stable_ids":         {[]string{"queue"}, true, "expect each message's ID to stay the same after a restore"},
	"untyped_parts":      {[]string{"queue"}, true, "use set_headers to name the part's class"},
	"skip_null_result":   {[]string{"sql"}, true, "use COALESCE in the query if a NULL result must be delivered"},
	"strict_sql":         {[]string{"sql"}, true, "declare the types that `fairlead validate --live` asks for"},
	"check_repeats":      {stepsPlugin, true, "set other_repeats: array, and change every repetition"},
	"keep_blanks":        {stepsPlugin, false, "remove the default of each field that should stay blank"},
	"keep_edi_encoding":  {stepsPlugin, true, "set output_encoding on the step that writes"},
	"key_order":          {stepsPlugin, "written", "write the keys in the order that the output needs, or use order_keys"},
	"numeric_header":     {stepsPlugin, false, "skip such a header with skip_rows, and set header: false"},
	"review":             {stepsPlugin, nil, ""},
	"strict":             {stepsPlugin, true, "try real messages with `fairlead test step`, whose errors say how to change the program"},
}

// retiredPortKeys were keys of a send port, by their path in it.
var retiredPortKeys = map[string]retiredSetting{
	"implicit_overwrite": {nil, "refuse", "set if_exists in the endpoint"},
	"response_keeps":     {nil, "all", "a response has the properties of its message, except for a caller's credentials"},
	"batch.own_format":   {nil, false, "set delimiter and line_endings in the batch section, and add a charset step for its encoding"},
}

// defaultsVersion returns the version in the line defaults. It accepts 0.6 without quotes, and 0.6.0.
func defaultsVersion(line *tree) string {
	return strings.TrimSuffix(fmt.Sprint(line.value), ".0")
}

func (d *document) checkDefaultsLine() {
	line := d.root.child(defaultsKey)
	if line == nil {
		return
	}
	at, version := keyPath{defaultsKey}, defaultsVersion(line)
	switch version {
	case LastDefaults:
	case "0.4", "0.5", "0.6", "0.7":
		d.warnf(at, `remove the line, or use "0.8" if you may go back to that release`, "has no effect: every file has the same defaults")
	default:
		d.errorf(at, "remove the line", "has no such version: every file has the same defaults")
		d.root.remove(defaultsKey)
		return
	}
	d.root.set(defaultsKey, &tree{key: line.key, at: line.at, value: version})
}

// removeRetiredPortKeys must precede expandBatches, which would copy them.
func (d *document) removeRetiredPortKeys() {
	ports := d.root.child("send_ports")
	if ports == nil {
		return
	}
	for _, name := range ports.keys {
		for _, path := range sortedKeys(retiredPortKeys) {
			d.removeRetired(keyPath{"send_ports", name}.with(strings.Split(path, ".")...), retiredPortKeys[path])
		}
	}
}

// removeRetiredProperties needs the adapters, which tell a custom step from a bundled one of that name.
func (c *deploymentCheck) removeRetiredProperties() {
	remove := func(at keyPath, adapter string) {
		_, isInstalled := c.facts.Adapters[adapter]
		properties, _ := c.lookup(at).(map[string]any)
		for _, key := range sortedKeys(properties) {
			if setting := retiredProperties[key]; isInstalled && slices.Contains(setting.owners, adapter) {
				c.removeRetired(at.with(key), setting)
				delete(properties, key)
			}
		}
	}
	for _, section := range []string{"receive_locations", "send_ports"} {
		for _, name := range c.names(section) {
			remove(keyPath{section, name, "endpoint"}, c.text(section, name, "adapter"))
			for _, key := range stepKeys {
				for _, step := range c.stepsAt(keyPath{section, name, key}) {
					remove(step.at.with("with"), c.stepFacts(step.name).adapter)
				}
			}
		}
	}
}

// removeRetired reports and removes the setting at a path, if the file has it.
func (d *document) removeRetired(at keyPath, setting retiredSetting) {
	written := d.root.descend(at)
	if written == nil {
		return
	}
	if setting.value == nil || fmt.Sprint(written.value) == fmt.Sprint(setting.value) {
		d.warnf(at, "remove it", "has no effect")
	} else {
		d.errorf(at, "remove it; "+setting.remedy, "is no longer configurable, and is always %v", setting.value)
	}
	d.root = d.root.withoutPath(at)
}

// withoutPath returns a tree without the key at a path. It copies the trees along the path, because YAML
// aliases share them.
func (t *tree) withoutPath(p keyPath) *tree {
	if len(p) == 1 {
		return t.without(p[0])
	}
	below := t.child(p[0]).withoutPath(p[1:])
	out := *t
	if i, err := strconv.Atoi(p[0]); err == nil && t.kind == listKind {
		out.items = slices.Clone(t.items)
		out.items[i] = below
		return &out
	}
	out.fields = maps.Clone(t.fields)
	out.fields[p[0]] = below
	return &out
}
