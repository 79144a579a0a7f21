package manual

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

var hereDocument = regexp.MustCompile(`(?s)\.yaml <<'END'\n(.*?\n)END\n`)

// yaml returns the YAML that a block shows or writes to a file, or "".
func (b block) yaml() string {
	if match := hereDocument.FindStringSubmatch(b.code); match != nil {
		return match[1]
	}
	if b.language == "yaml" {
		return b.code
	}
	return ""
}

// An example is a YAML mapping from a page.
type example map[string]any

func (e example) section(key string) example {
	section, _ := e[key].(map[string]any)
	return section
}

func (e example) endpoints() []example {
	var all []example
	for _, key := range []string{"receive_locations", "send_ports"} {
		for name := range e.section(key) {
			all = append(all, e.section(key).section(name))
		}
	}
	return all
}

// isDeployment reports whether the example has endpoints, and shows each of them in full.
func (e example) isDeployment() bool {
	abridged := func(endpoint example) bool { return endpoint["adapter"] == nil }
	return len(e.endpoints()) > 0 && !slices.ContainsFunc(e.endpoints(), abridged)
}

func (e example) isNodeFile() bool {
	return e.section("cluster") != nil
}

// supplyOmitted adds the send ports that a deployment only names, and reports whether it added any.
func (e example) supplyOmitted() (added bool) {
	if e["send_ports"] != nil && e["receive_locations"] != nil {
		return false
	}
	ports := map[string]any{}
	maps.Copy(ports, e.section("send_ports"))
	e["send_ports"] = ports
	senders := e.endpoints()
	routes, _ := e["routes"].([]any)
	for _, route := range routes {
		fields, _ := route.(map[string]any)
		senders = append(senders, fields)
	}
	port := example{"adapter": "discard"}
	for _, sender := range senders {
		if host, ok := sender["host"].(string); ok {
			port["host"] = host
		}
		for _, key := range []string{"to", "response_to"} {
			names, _ := sender[key].([]any)
			for _, name := range names {
				if ports[fmt.Sprint(name)] == nil {
					ports[fmt.Sprint(name)] = port
					added = true
				}
			}
		}
	}
	return added
}

// configuration returns the block as a file to validate, or "" if it is neither a deployment nor a
// node file. Unless it must be complete, a deployment may show only its locations or only its ports.
func (b block) configuration(mustBeComplete bool) (string, error) {
	code := b.yaml()
	var document any
	if err := yaml.Unmarshal([]byte(code), &document); err != nil {
		return "", err
	}
	fields, _ := document.(map[string]any)
	e := example(fields)
	if e.isNodeFile() {
		return code, nil
	}
	if !e.isDeployment() {
		return "", nil
	}
	if !mustBeComplete && e.supplyOmitted() {
		completed, err := yaml.Marshal(e)
		return string(completed), err
	}
	if e["hosts"] == nil && e["base_directory"] == nil {
		code += "base_directory: /srv/example\n" // as fairlead dev would
	}
	return code, nil
}

// Every YAML block must parse, and every deployment and node file must validate. Those in the README,
// the concepts, the tutorial and the recipes must be complete, and cause no warnings.
func TestExampleDeploymentsValidate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "schemas"), os.DirFS("../../docs/recipes/schemas")); err != nil {
		t.Fatal(err)
	}
	var files []string
	strict := map[string]bool{}
	for _, p := range allPages(t) {
		showcase := slices.Contains([]string{"README.md", "docs/concepts.md", "docs/tutorial.md"}, p.path) ||
			strings.HasPrefix(p.path, "docs/recipes/") && p.path != "docs/recipes/README.md"
		before := len(files)
		for _, b := range p.blocks {
			content, err := b.configuration(showcase)
			if err != nil {
				t.Errorf("%s:%d: %v", p.path, b.line, err)
			}
			if content == "" {
				continue
			}
			// The name and the padding make errors point to the line in the page, unless the example was completed.
			file := fmt.Sprintf("%s.%d.yaml", strings.ReplaceAll(p.path, "/", "_"), b.line)
			if err := os.WriteFile(filepath.Join(dir, file), []byte(strings.Repeat("\n", b.line)+content), 0o600); err != nil {
				t.Fatal(err)
			}
			files, strict[file] = append(files, file), showcase
		}
		if showcase && len(files) == before {
			t.Errorf("%s has no complete deployment", p.path)
		}
	}

	// One run for all files starts each adapter only once.
	validate := exec.CommandContext(t.Context(), filepath.Join(testcluster.BinDir(t), "fairlead"), append([]string{"validate"}, files...)...)
	validate.Dir = dir
	out, err := validate.CombinedOutput()
	if err != nil {
		t.Fatalf("fairlead validate: %v\n%s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		file, _, _ := strings.Cut(line, ":")
		isStrict, isFile := strict[file]
		if strings.Contains(strings.ToLower(line), "warning") && (isStrict || !isFile) {
			t.Error(line)
		}
	}
}
