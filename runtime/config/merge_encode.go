package config

import (
	"bytes"
	"crypto/rand"
	"errors"
	"strings"

	"go.yaml.in/yaml/v3"
)

// encodeWithLines writes YAML in which a program keeps its lines. The encoder would put a text on one
// line if any of its lines ends in a space, so a marker hides those spaces from it.
func encodeWithLines(root *yaml.Node) ([]byte, error) {
	marker := rand.Text()
	markTrailingSpaces(root, marker)
	var out bytes.Buffer
	enc := yaml.NewEncoder(&out)
	enc.SetIndent(2)
	err := errors.Join(enc.Encode(root), enc.Close())
	return bytes.ReplaceAll(out.Bytes(), []byte(marker), nil), err
}

func markTrailingSpaces(n *yaml.Node, marker string) {
	// A text that starts with white space stays quoted, because a block would take that for its indentation.
	if n.Value != "" && n.Value[0] > ' ' {
		n.Value = strings.ReplaceAll(n.Value, " \n", " "+marker+"\n")
	}
	for _, child := range n.Content {
		markTrailingSpaces(child, marker)
	}
}
