//go:build linux

package regression

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// testCase is a configuration and its input, as a file in testdata describes them. The package
// comment explains the keys. They are omitted when empty, so that a new key changes no fingerprint.
type testCase struct {
	About string `yaml:"about,omitempty"`

	Location    object            `yaml:"location,omitempty"`
	Port        object            `yaml:"port,omitempty"`
	Deployment  object            `yaml:"deployment,omitempty"`
	Example     string            `yaml:"example,omitempty"`
	Command     []string          `yaml:"command,omitempty"`
	ConfigFiles map[string]string `yaml:"config_files,omitempty"`

	Files    inputs              `yaml:"files,omitempty"`
	Stays    []string            `yaml:"stays,omitempty"`
	SQL      string              `yaml:"sql,omitempty"`
	Service  map[string]response `yaml:"service,omitempty"`
	Requests []request           `yaml:"requests,omitempty"`

	Mask   []string `yaml:"mask,omitempty"`
	Needs  []string `yaml:"needs,omitempty"`
	NotRun string   `yaml:"not_run,omitempty"`

	Name string `yaml:"-"`
}

// fingerprint identifies the case's name and everything that can affect its outcome.
func (c testCase) fingerprint(t *testing.T) string {
	t.Helper()
	c.About = ""
	return fmt.Sprintf("%.5x", sha256.Sum256([]byte(c.Name+"\n"+format(t, c))))
}

// input is a file, email or queue message that exists before the case starts.
type input struct{ Endpoint, Name, Content string }

// inputs keep the order of their YAML mapping, oldest first.
type inputs []input

func (in *inputs) UnmarshalYAML(mapping *yaml.Node) error {
	for pair := range slices.Chunk(mapping.Content, 2) {
		endpoint, name, ok := strings.Cut(pair[0].Value, "/")
		if !ok || mapping.Kind != yaml.MappingNode {
			return fmt.Errorf("line %d: write each file as ENDPOINT/NAME: CONTENT", pair[0].Line)
		}
		file := input{Endpoint: endpoint, Name: name}
		if err := pair[1].Decode(&file.Content); err != nil {
			return err
		}
		*in = append(*in, file)
	}
	return nil
}

// folderFlow is the deployment of a case that has none of its own. Its port renames, so that a
// repeated delivery leaves a second file.
const folderFlow = `
hosts: {main: {clustered: true}}
receive_locations:
  in: {host: main, adapter: file, endpoint: {directory: /in}, to: [out]}
send_ports:
  out: {host: main, adapter: file, endpoint: {directory: /out, name: "{{filename}}", if_exists: rename}}
`

// ordinaryCases returns the cases in testdata/cases.
func ordinaryCases(t *testing.T, examples []example) (cases []testCase) {
	t.Helper()
	files, err := filepath.Glob("testdata/cases/*.yaml")
	must(t, err)
	for _, file := range files {
		c := testCase{Name: strings.TrimSuffix(filepath.Base(file), ".yaml")}
		readYAML(t, file, &c)
		if c.About == "" {
			t.Fatalf("%s: describe the case under about", file)
		}
		cases = append(cases, c.complete(t, examples))
	}
	return cases
}

// complete returns the case with its whole deployment, unless a command prints that.
func (c testCase) complete(t *testing.T, examples []example) testCase {
	t.Helper()
	switch {
	case c.Example != "":
		c.baseOn(t, findExample(t, examples, c.Example))
	case c.Deployment == nil && c.Command == nil:
		c.Deployment = parse(t, folderFlow)
		merge(child(c.Deployment, "receive_locations", "in"), c.Location)
		merge(child(c.Deployment, "send_ports", "out"), c.Port)
	}
	return c
}

// readYAML rejects unknown keys, so that a typo cannot weaken a case.
func readYAML(t *testing.T, file string, into any) {
	t.Helper()
	data, err := os.ReadFile(file)
	must(t, err)
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	decoder.KnownFields(true)
	if err := decoder.Decode(into); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
