// Package pythonenv finds the virtual environments in which tests run Python.
package pythonenv

import (
	"cmp"
	"os"
	"path/filepath"
	"testing"
)

// Interpreter returns the path of a Python with grpcio and protobuf. It skips the test if there is none.
func Interpreter(t testing.TB) string {
	t.Helper()
	return find(t, "python", "grpcio and protobuf")
}

// Confluent is like Interpreter, for a Python with confluent-kafka and fastavro.
func Confluent(t testing.TB) string {
	t.Helper()
	return find(t, "confluent", "confluent-kafka and fastavro")
}

func find(t testing.TB, name, packages string) string {
	t.Helper()
	path := filepath.Join(cmp.Or(os.Getenv("SERVERS_ROOT"), "/opt/test-servers"), name, "bin/python3")
	if _, err := os.Stat(path); err != nil {
		t.Skipf("needs Python with %s, which `make servers` installs: %v", packages, err)
	}
	return path
}
