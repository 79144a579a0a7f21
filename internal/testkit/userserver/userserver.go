// Package userserver describes the server that a user has named with `make test-server`.
// Tests may change only objects that they create there, and must remove them.
package userserver

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const variable = "FAIRLEAD_TEST_ENDPOINT"

// Prefix starts the name of every object that tests create.
const Prefix = "fairlead-test"

// IsSet reports whether the user has named a server.
func IsSet() bool { return os.Getenv(variable) != "" }

// Set names a server that the test has started, as `make test-server` would.
func Set(t testing.TB, properties map[string]any) {
	t.Helper()
	text, err := yaml.Marshal(properties)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "server.yaml")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv(variable, path)
}

// Properties returns the endpoint properties that connect to the server. It skips the test if there is none.
func Properties(t testing.TB) (properties map[string]any) {
	t.Helper()
	if !IsSet() {
		t.Skip("runs with make test-server")
	}
	path := os.Getenv(variable)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	// The parser's error could quote a password.
	if yaml.Unmarshal(text, &properties) != nil || len(properties) == 0 {
		t.Fatalf("%s must be a YAML mapping of endpoint properties", path)
	}
	return properties
}

// NewName returns a unique name for an object.
func NewName() string { return Prefix + "-" + strings.ToLower(rand.Text()[:12]) }
