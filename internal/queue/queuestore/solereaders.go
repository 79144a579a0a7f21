package queuestore

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
)

// SoleReader is a receive location that shares its reader with no other location. Only the node
// knows that, so it lists them for its adapters.
type SoleReader struct{ Location, Queue, Reader string }

// SoleReadersFile returns the path of that JSON list, given the path of the server's access file.
func SoleReadersFile(accessFile string) string {
	return filepath.Join(filepath.Dir(accessFile), "sole-readers.json")
}

// Listed reports whether the node currently lists r. An older node lists none.
func (r SoleReader) Listed(accessFile string) bool {
	var all []SoleReader
	data, err := os.ReadFile(SoleReadersFile(accessFile))
	return err == nil && json.Unmarshal(data, &all) == nil && slices.Contains(all, r)
}
