package bindings

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// ComponentsFile is the file in an application's directory that replaces custom pipeline components.
// It is in a subdirectory, because the YAML files beside app.yaml are parts of the deployment.
const ComponentsFile = "import/components.yaml"

const componentsHead = `# Choose a replacement for each pipeline component and WCF behavior, then import again. It applies to every flow.
#
#   drop: true                                 # leave the component out
#   archive: ${setting:Folder}                 # copy each message to a folder
#   set: {Acme.Region: "${quoted:Region}"}     # set properties to CEL expressions
#   steps: [{step: decompress, with: {format: gzip}}]
#   endpoint: {auth: bearer, token_file: /t}   # adapter settings that replace a WCF behavior
#   only_if: Enabled                           # do nothing where this setting is off
#
# ${setting:NAME} is the component's setting at each port, and ${quoted:NAME} the same as a CEL string.
`

// replacement is an entry of the components file. Its actions run in the order of the fields.
type replacement struct {
	OnlyIf string `yaml:"only_if"`
	// Replace translates text in the settings' values, such as the component's own macros.
	Replace map[string]string `yaml:"replace"`
	Drop    bool              `yaml:"drop"`
	Archive string            `yaml:"archive"`
	// OrHistory accepts the message history where the archive folder cannot get the originals.
	OrHistory bool              `yaml:"or_history"`
	Steps     []givenStep       `yaml:"steps"`
	Set       map[string]string `yaml:"set"`
	// Endpoint has the adapter settings that replace a WCF behavior.
	Endpoint map[string]any `yaml:"endpoint"`
}

func (r *replacement) processesMessages() bool {
	return r.Archive != "" || len(r.Steps)+len(r.Set) > 0
}

type givenStep struct {
	Step    string         `yaml:"step"`
	When    string         `yaml:"when"`
	Files   []string       `yaml:"files"`
	With    map[string]any `yaml:"with"`
	Timeout string         `yaml:"timeout"`
}

// parseReplacements returns the entries by class. Those that are not filled in are nil.
func parseReplacements(data []byte) (all map[string]*replacement, _ error) {
	d := yaml.NewDecoder(bytes.NewReader(data))
	d.KnownFields(true)
	if err := d.Decode(&all); err != nil && !errors.Is(err, io.EOF) {
		plain := strings.NewReplacer("yaml: unmarshal errors:\n  ", "", "type bindings.replacement", "an entry", "type bindings.givenStep", "a step",
			"bindings.replacement", "an entry such as {drop: true}")
		return nil, fmt.Errorf("%s: %s", ComponentsFile, plain.Replace(err.Error()))
	}
	for _, class := range slices.Sorted(maps.Keys(all)) {
		if err := all[class].check(); err != nil {
			return nil, fmt.Errorf("%s: %s: %w", ComponentsFile, shortened(class), err)
		}
	}
	return all, nil
}

func (r *replacement) check() error {
	if r == nil {
		return nil
	}
	if acts := r.processesMessages() || len(r.Endpoint) > 0; acts == r.Drop {
		return errors.New("set either drop: true, or any of archive, steps, set and endpoint")
	}
	if slices.ContainsFunc(r.Steps, func(s givenStep) bool { return s.Step == "" }) {
		return errors.New("each of its steps needs a name, as in step: filter")
	}
	for _, property := range slices.Sorted(maps.Keys(r.Set)) {
		namespace, _, _ := strings.Cut(property, ".")
		reserved := slices.Concat(systemNamespaces, adapterNamespaces, []string{"EDI", "ErrorReport"})
		if slices.Contains(reserved, namespace) && property != fileNameProperty {
			return fmt.Errorf("cannot set %s; of BizTalk's own properties, only %s is supported", shortened(property), fileNameProperty)
		}
	}
	return nil
}

// componentUse is what the components file shows of a class. It omits values, which may be passwords.
type componentUse struct {
	endpoints []string
	settings  []string
}

func (c *converter) recordUse(e *endpoint, used component) {
	use := c.componentUses[used.name]
	use.endpoints = appendDistinct(use.endpoints, []string{shortened(e.title)})
	use.settings = append(use.settings, used.props.names...)
	slices.Sort(use.settings)
	use.settings = slices.Compact(use.settings)
	c.componentUses[used.name] = use
}

// componentsFile returns the user's file with an empty entry for each new class, or nil if none is needed.
func (c *converter) componentsFile() []byte {
	file := slices.Clone(c.options.Components)
	for _, class := range slices.Sorted(maps.Keys(c.componentUses)) {
		if _, present := c.replacements[class]; present {
			continue
		}
		if len(file) == 0 {
			file = []byte(componentsHead)
		}
		use := c.componentUses[class]
		lines := []string{"Used by: " + listed(use.endpoints)}
		if len(use.settings) > 0 {
			lines = append(lines, "Settings: "+strings.Join(use.settings, ", "))
		}
		if unsafeInFileName.MatchString(class) {
			class = quote(class)
		}
		file = fmt.Appendf(file, "\n%s\n%s:\n", comment(lines), class)
	}
	if _, err := parseReplacements(file); err != nil { // the user's layout does not allow appending
		return c.options.Components
	}
	return file
}

func (c *converter) warnAboutUnusedReplacements() {
	for _, class := range slices.Sorted(maps.Keys(c.replacements)) {
		if _, used := c.componentUses[class]; !used && c.replacements[class] != nil {
			c.warnings = append(c.warnings, fmt.Sprintf("%s replaces %s, which no imported endpoint uses; check the class name", ComponentsFile, shortened(class)))
		}
	}
}
