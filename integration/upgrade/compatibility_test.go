package upgrade

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/released"
)

// Scripts written for the released version must keep working.
func TestReleasedCommandsAndFlagsExist(t *testing.T) {
	t.Parallel()
	old, now := builds(t, released.First)
	before, current := commandTree(t, old.Binary), now.Binary
	if len(before) < 40 {
		t.Fatalf("found only %d commands of the released version", len(before))
	}
	for command, flags := range before {
		// The command may be an alias now. For an unknown one, --help describes its parent.
		words := strings.Fields(command)
		help, err := exec.CommandContext(t.Context(), current, append(words, "--help")...).Output()
		usage := usageLine.FindSubmatch(help)
		if err != nil || usage == nil || len(strings.Fields(string(usage[1]))) != len(words) {
			t.Errorf("the command `fairlead %s` was removed", command)
			continue
		}
		_, options, _ := strings.Cut(string(help), "\nFlags:")
		have := flagName.FindAllString(options, -1)
		for _, flag := range flags {
			if !slices.Contains(have, flag) {
				t.Errorf("`fairlead %s` no longer has the flag %s", command, flag)
			}
		}
	}
}

var (
	usageLine   = regexp.MustCompile(`Usage:\n  fairlead((?: [a-z][a-z-]*)*)`)
	flagName    = regexp.MustCompile(`--[\w.-]+`)
	flagLine    = regexp.MustCompile(`(?m)^\s+(?:-\w, )?(--[\w.-]+)`)
	commandLine = regexp.MustCompile(`(?m)^  (\S+)\s`)
)

// commandTree returns the flags of each command, keyed by command path.
func commandTree(t *testing.T, binary string) map[string][]string {
	t.Helper()
	tree := map[string][]string{}
	var add func(words ...string)
	add = func(words ...string) {
		help, err := exec.CommandContext(t.Context(), binary, append(slices.Clone(words), "--help")...).Output()
		if err != nil {
			t.Fatalf("fairlead %s --help: %v", strings.Join(words, " "), err)
		}
		var flags []string
		for _, m := range flagLine.FindAllStringSubmatch(string(help), -1) {
			flags = append(flags, m[1])
		}
		tree[strings.Join(words, " ")] = flags
		_, list, _ := strings.Cut(string(help), "Available Commands:\n")
		list, _, _ = strings.Cut(list, "\n\n")
		for _, m := range commandLine.FindAllStringSubmatch(list, -1) {
			if m[1] != "help" {
				add(slices.Concat(words, m[1:2])...)
			}
		}
	}
	add()
	return tree
}

// Node files and deployments written for the released version must stay valid: no key or allowed
// value is removed, and no key becomes required.
func TestReleasedConfigKeysExist(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the repository's history")
	}
	for _, name := range []string{"node.json", "deployment.json"} {
		path := "configs/schema/" + name
		old := released.First.File(t, path)
		current, err := os.ReadFile(filepath.Join("../..", path))
		if err != nil {
			t.Fatal(err)
		}
		var before, now keySchema
		if err := json.Unmarshal(old, &before); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(current, &now); err != nil {
			t.Fatal(err)
		}
		if compared := before.compare(t, name, &now); compared < 20 {
			t.Errorf("%s: only %d keys were compared", name, compared)
		}
	}
}

// keySchema is the subset of JSON Schema that the comparison needs.
type keySchema struct {
	Properties           map[string]*keySchema `json:"properties"`
	AdditionalProperties json.RawMessage       `json:"additionalProperties"` // false, or a schema
	Items                *keySchema            `json:"items"`
	Enum                 []string              `json:"enum"`
	Required             []string              `json:"required"`
}

// compare reports incompatible changes from s to now, and returns the number of keys compared.
func (s *keySchema) compare(t *testing.T, at string, now *keySchema) (compared int) {
	t.Helper()
	for _, key := range now.Required {
		if !slices.Contains(s.Required, key) {
			t.Errorf("%s: %s is now required", at, key)
		}
	}
	for _, value := range s.Enum {
		if len(now.Enum) > 0 && !slices.Contains(now.Enum, value) {
			t.Errorf("%s: the value %s was removed", at, value)
		}
	}
	for key, old := range s.Properties {
		compared++
		if current := now.Properties[key]; current != nil {
			compared += old.compare(t, at+"."+key, current)
		} else {
			t.Errorf("%s: the key %s was removed", at, key)
		}
	}
	if s.Items != nil && now.Items != nil {
		compared += s.Items.compare(t, at+"[]", now.Items)
	}
	if free, current := s.free(t), now.free(t); free != nil && current != nil {
		compared += free.compare(t, at+".NAME", current)
	}
	return compared
}

// free returns the schema of additional properties, or nil if none are allowed.
func (s *keySchema) free(t *testing.T) *keySchema {
	t.Helper()
	if len(s.AdditionalProperties) == 0 || s.AdditionalProperties[0] != '{' {
		return nil
	}
	var free keySchema
	if err := json.Unmarshal(s.AdditionalProperties, &free); err != nil {
		t.Fatal(err)
	}
	return &free
}
