package config

import (
	"os"
	"path/filepath"
	"testing"
)

// The service user may lack access to the node's working directory.
func TestSchemasAreReadWithoutAWorkingDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "gone")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	if err := os.Remove(dir); err != nil {
		t.Skip("this system does not remove a working directory: ", err)
	}
	data, err := NodeSchema()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := compileSchema(data); err != nil {
		t.Error(err)
	}
}
