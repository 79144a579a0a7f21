package compat

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

const checkout = "../.."

// buildProbe builds the fairlead program of a source tree, with testdata/probe.go added to it.
func buildProbe(t *testing.T, source string) string {
	t.Helper()
	replace := fmt.Sprintf(`{"Replace": {%q: %q}}`, filepath.Join(absolute(t, source), "cmd/fairlead/zz_probe.go"), absolute(t, "testdata/probe.go"))
	overlay := writeTemporary(t, "overlay.json", replace)
	fairlead := filepath.Join(t.TempDir(), "fairlead")
	released.Run(t, source, "env", "GOGC=400", "go", "build", "-overlay", overlay, "-ldflags=-s -w", "-o", fairlead, "./cmd/fairlead")
	return fairlead
}

// buildAdapters builds all adapters of a source tree, and returns their directory.
func buildAdapters(t *testing.T, source string) string {
	t.Helper()
	bin := t.TempDir()
	released.Run(t, source, "env", "GOGC=400", "go", "build", "-ldflags=-s -w", "-o", bin, "./plugins/...")
	for _, main := range sourceFiles(t, source, "plugins/*/main.go") {
		name := filepath.Base(filepath.Dir(main))
		if err := os.Rename(filepath.Join(bin, name), filepath.Join(bin, "fairlead-adapter-"+name)); err != nil {
			t.Fatal(err)
		}
	}
	return bin
}

// programSurface returns the surface of a source tree, except for the adapters' keys. fairlead
// comes from buildProbe.
func programSurface(t *testing.T, source, fairlead string) []string {
	t.Helper()
	var probe struct {
		Lines, Verbs     []string
		Metrics          string
		Node, Deployment map[string]any
	}
	decode(t, released.Run(t, filepath.Dir(fairlead), "env", "FAIRLEAD_PRINT_SURFACE=1", fairlead), &probe)
	return slices.Concat(probe.Lines, metrics(probe.Metrics), jsonObjects(t, source),
		schemaKeys("key node ", probe.Node, probe.Node), schemaKeys("key deployment ", probe.Deployment, probe.Deployment),
		routes(t, fairlead, candidatePaths(t, source, probe.Verbs)))
}

func absolute(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// writeTemporary writes a file in a new temporary directory, and returns its path.
func writeTemporary(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func decode(t *testing.T, text string, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), into); err != nil {
		t.Fatalf("%v in:\n%s", err, text)
	}
}

// sourceFiles returns the files that match the patterns, except for tests.
func sourceFiles(t *testing.T, source string, patterns ...string) (files []string) {
	t.Helper()
	for _, pattern := range patterns {
		matches, err := filepath.Glob(filepath.Join(source, pattern))
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, matches...)
	}
	return slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
}

var (
	metricType   = regexp.MustCompile(`(?m)^# TYPE (fairlead_\w+ \w+)$`)
	metricSeries = regexp.MustCompile(`(?m)^(fairlead_\w+)\{(.*)\} `)
	metricLabel  = regexp.MustCompile(`(\w+)="`)
)

func metrics(scrape string) (lines []string) {
	for _, m := range metricType.FindAllStringSubmatch(scrape, -1) {
		lines = append(lines, "metric "+m[1])
	}
	for _, series := range metricSeries.FindAllStringSubmatch(scrape, -1) {
		for _, label := range metricLabel.FindAllStringSubmatch(series[2], -1) {
			lines = append(lines, "metric "+series[1]+" label "+label[1])
		}
	}
	return lines
}

// schemaKeys lists the key paths of a JSON Schema, and the values of its enumerations.
func schemaKeys(path string, node any, root map[string]any) (lines []string) {
	schema, _ := node.(map[string]any)
	if schema == nil {
		return nil
	}
	if ref, ok := schema["$ref"].(string); ok {
		definitions, _ := root["$defs"].(map[string]any)
		lines = schemaKeys(path, definitions[strings.TrimPrefix(ref, "#/$defs/")], root)
	}
	properties, _ := schema["properties"].(map[string]any)
	for name, property := range properties {
		lines = append(append(lines, path+"."+name), schemaKeys(path+"."+name, property, root)...)
	}
	values, _ := schema["enum"].([]any)
	for _, value := range values {
		lines = append(lines, fmt.Sprintf("%s = %q", path, fmt.Sprint(value)))
	}
	for _, keyword := range []string{"allOf", "anyOf", "oneOf"} {
		alternatives, _ := schema[keyword].([]any)
		for _, alternative := range alternatives {
			lines = append(lines, schemaKeys(path, alternative, root)...)
		}
	}
	return slices.Concat(lines, schemaKeys(path+".*", schema["additionalProperties"], root), schemaKeys(path+"[]", schema["items"], root))
}

// adapterKeyPrefix starts the lines that adapterKeys returns.
const adapterKeyPrefix = "key adapter "

// adapterKeys asks the adapters in dir for their endpoint properties.
func adapterKeys(t *testing.T, fairlead, dir string) (lines []string) {
	t.Helper()
	var adapters []struct {
		Name, Error   string
		Receive, Send struct{ Schema map[string]any }
	}
	decode(t, released.Run(t, dir, fairlead, "adapter", "list", "--adapters", dir, "--timeout", "1m", "-o", "json"), &adapters)
	for _, a := range adapters {
		if a.Error != "" {
			t.Fatalf("adapter %s: %s", a.Name, a.Error)
		}
		lines = slices.Concat(lines,
			schemaKeys(adapterKeyPrefix+a.Name+" receive ", a.Receive.Schema, a.Receive.Schema),
			schemaKeys(adapterKeyPrefix+a.Name+" send ", a.Send.Schema, a.Send.Schema))
	}
	return lines
}

// jsonObjects lists the JSON fields of each struct that the API or a command encodes. It leaves out
// the Go names, which are free to change.
func jsonObjects(t *testing.T, source string) (lines []string) {
	t.Helper()
	for _, name := range sourceFiles(t, source, "runtime/api/*.go", "runtime/api/apitypes/*.go", "runtime/doctor/*.go", "runtime/config/finding*.go", "cmd/fairlead/*.go", "demo/*.go") {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if s, ok := node.(*ast.StructType); ok {
				if fields := jsonFields(s); len(fields) > 0 {
					lines = append(lines, "json "+strings.Join(fields, " "))
				}
			}
		}
	}
	return lines
}

func jsonFields(s *ast.StructType) (names []string) {
	for _, field := range s.Fields.List {
		if field.Tag == nil {
			continue
		}
		name, _, _ := strings.Cut(reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("json"), ",")
		if name != "" && name != "-" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
