package config

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/knadh/koanf/parsers/toml/v2"
	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
)

// maxUnrelatedBytes is large enough for lock files and API descriptions.
const maxUnrelatedBytes = 16 << 20

// entryKey finds endpoints and routes that have lost their section's heading, and sections in a list.
var entryKey = regexp.MustCompile(`(?m)(^|[{,])[ \t-]*"?(adapter|to|receive_locations|send_ports)"?[ \t]*[:=]`)

var defaultsLine = regexp.MustCompile(`(?m)^\x{feff}?"?defaults"?[ \t]*[:=][ \t]*["']?[0-9]+\.[0-9]`)

// IsUnrelatedFile reports whether a file in an application's directory belongs to another tool, as
// azure-pipelines.yml does. Skipping a deployment file would remove its endpoints, so the result is
// false for a file that is empty, unreadable or malformed, or whose keys may be misspelled.
func IsUnrelatedFile(path string) bool {
	s, err := deploymentSchema()
	if err != nil {
		return false
	}
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxUnrelatedBytes {
		return false
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return false
	}
	data = bom.Strip(data)
	if hasTableRows(path, data) {
		return false
	}
	// CI pipelines have variables too, so that key decides nothing.
	keys := slices.DeleteFunc(topLevelKeys(path, data), func(key string) bool { return key == variablesKey })
	known := append(sortedKeys(object(s.raw, "properties")), "<<") // a YAML merge can supply any key
	// Other tools have defaults and tables too, so those keys count only with a version or rows.
	known = slices.DeleteFunc(known, func(key string) bool { return key == defaultsKey || key == tablesKey })
	hasDeploymentKey := slices.ContainsFunc(keys, func(key string) bool { return didYouMean(key, known) != "" })
	return len(keys) > 0 && !hasDeploymentKey && !entryKey.Match(data) && !defaultsLine.Match(data)
}

// hasTableRows reports whether a file has a mapping at tables.NAME.rows.
func hasTableRows(path string, data []byte) bool {
	if !bytes.Contains(data, []byte(rowsKey)) {
		return false
	}
	d := &document{file: path}
	if d.parse(data); d.root == nil || d.root.child(tablesKey) == nil {
		return false
	}
	for _, table := range d.root.child(tablesKey).fields {
		if rows := table.child(rowsKey); rows != nil && rows.kind == mapKind {
			return true
		}
	}
	return false
}

// IsEmptyFile reports whether a file has nothing but comments and white space. It may be a
// placeholder or a truncated deployment file.
func IsEmptyFile(path string) bool {
	data, err := readFile(path)
	if err != nil || !onlyComments.Match(data) {
		return false
	}
	d := &document{file: path}
	d.parse(data)
	return d.failed() // in TOML, comments alone are a valid document
}

// listKey stands for a YAML list, such as an Ansible playbook, which has no top-level keys.
const listKey = "(list)"

// topLevelKeys returns nil for a malformed file. Unlike document.parse, it accepts several YAML
// documents and custom tags.
func topLevelKeys(path string, data []byte) (keys []string) {
	if strings.EqualFold(filepath.Ext(path), ".toml") {
		if deepest(data) > maxDepth {
			return nil
		}
		values, err := toml.Parser().Unmarshal(data)
		if err != nil {
			return nil
		}
		return sortedKeys(values)
	}
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	for {
		var doc yaml.Node
		if err := decoder.Decode(&doc); errors.Is(err, io.EOF) {
			return keys
		} else if err != nil {
			return nil
		}
		if len(doc.Content) > 0 && doc.Content[0].Kind == yaml.SequenceNode {
			keys = append(keys, listKey)
		}
		if len(doc.Content) == 0 || doc.Content[0].Kind != yaml.MappingNode {
			continue
		}
		for pair := range slices.Chunk(doc.Content[0].Content, 2) {
			keys = append(keys, pair[0].Value)
		}
	}
}
