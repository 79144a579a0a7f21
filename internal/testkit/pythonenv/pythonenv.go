// Package pythonenv finds the virtual environment in which tests run the Python SDK.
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
	path := filepath.Join(cmp.Or(os.Getenv("SERVERS_ROOT"), "/opt/test-servers"), "python/bin/python3")
	if _, err := os.Stat(path); err != nil {
		t.Skipf("needs Python with grpcio and protobuf, which `make servers` installs: %v", err)
	}
	return path
}
