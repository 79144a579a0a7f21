package main

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/knadh/koanf/providers/confmap"
	"github.com/knadh/koanf/v2"
	"go.yaml.in/yaml/v3"
)

// droppedKeys returns the keys of the node file at path that its replacement lacks or changes.
func droppedKeys(path string, replacement []byte) ([]string, error) {
	current, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	before, err := loadKeys(current)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	after, err := loadKeys(replacement)
	if err != nil {
		return nil, err
	}
	before.Delete("cluster.join") // it lists the nodes that happened to be running
	return slices.DeleteFunc(before.Keys(), func(key string) bool {
		return reflect.DeepEqual(before.Get(key), after.Get(key))
	}), nil
}

func loadKeys(text []byte) (*koanf.Koanf, error) {
	var values map[string]any
	if err := yaml.Unmarshal(text, &values); err != nil {
		return nil, err
	}
	k := koanf.New(".")
	return k, k.Load(confmap.Provider(values, ""), nil)
}

// describeDropped names no values, because they can be secrets.
func describeDropped(keys []string) string {
	return "The new node file lacks or changes " + strings.Join(keys, ", ") + ". Before you start the node, copy the settings that you need from the previous file."
}
