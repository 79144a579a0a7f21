package bindings

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// section is an ordered YAML mapping with comments.
type section struct {
	head   []string
	fields []field
	inline bool
}

type field struct {
	key     string
	value   any // string, number, bool, []string, *section or []*section
	comment string
}

func (s *section) add(key string, value any, comment string) {
	s.fields = append(s.fields, field{key, value, comment})
}

// value returns nil if the section has no such key.
func (s *section) value(key string) any {
	for _, f := range s.fields {
		if f.key == key {
			return f.value
		}
	}
	return nil
}

// mapping returns an inline section from alternating keys and values.
func mapping(pairs ...any) *section {
	s := &section{inline: true}
	for pair := range slices.Chunk(pairs, 2) {
		s.add(fmt.Sprint(pair[0]), pair[1], "")
	}
	return s
}

// comment formats lines as YAML comments, sanitizing their content.
func comment(lines []string) string {
	out := make([]string, len(lines))
	for i, line := range lines {
		if out[i] = "#"; line != "" {
			out[i] = "# " + oneLine(line)
		}
	}
	return strings.Join(out, "\n")
}

// document writes the whole file.
func (s *section) document(head []string) (string, error) {
	n, err := s.node()
	if err != nil {
		return "", err
	}
	var out bytes.Buffer
	out.WriteString(comment(head) + "\n\n")
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := e.Encode(n); err != nil {
		return "", fmt.Errorf("write the deployment: %w", err)
	}
	return out.String(), e.Close()
}

// keptIfEmpty lists the keys for which an empty mapping differs from a missing one.
var keptIfEmpty = []string{"endpoint", "hosts", "namespaces"}

func (s *section) node() (*yaml.Node, error) {
	n := &yaml.Node{Kind: yaml.MappingNode}
	if s.inline {
		n.Style = yaml.FlowStyle
	}
	for _, f := range s.fields {
		key := &yaml.Node{Kind: yaml.ScalarNode, Value: f.key}
		value, err := nodeOf(f.value)
		if err != nil {
			return nil, err
		}
		if value.Kind != yaml.ScalarNode && len(value.Content) == 0 {
			if value.Kind != yaml.MappingNode || !slices.Contains(keptIfEmpty, f.key) {
				continue
			}
		}
		if of, ok := f.value.(*section); ok && len(of.head) > 0 {
			key.HeadComment = comment(of.head)
		}
		if f.comment != "" {
			value.LineComment = comment([]string{f.comment})
		}
		n.Content = append(n.Content, key, value)
	}
	return n, nil
}

func nodeOf(v any) (*yaml.Node, error) {
	switch v := v.(type) {
	case *section:
		return v.node()
	case []*section:
		n := &yaml.Node{Kind: yaml.SequenceNode}
		for _, s := range v {
			item, err := s.node()
			if err != nil {
				return nil, err
			}
			item.HeadComment = comment(s.head)
			n.Content = append(n.Content, item)
		}
		return n, nil
	}
	n := &yaml.Node{}
	if err := n.Encode(v); err != nil {
		return nil, fmt.Errorf("write %v: %w", v, err)
	}
	if n.Kind == yaml.SequenceNode {
		n.Style = yaml.FlowStyle
	}
	return n, nil
}
