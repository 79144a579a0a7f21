package natsstore

import (
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// MakeStandalone sets a stored stream's replica count to 1, because a standalone server skips any
// other stream. No server may be running. An interrupted call can be repeated.
func (d Dir) MakeStandalone(stream string) error {
	file := filepath.Join(d.StreamDir(stream), "meta.inf")
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var config map[string]json.RawMessage
	if err := json.Unmarshal(data, &config); err != nil {
		return err
	}
	config["num_replicas"] = json.RawMessage("1")
	if data, err = json.Marshal(config); err != nil {
		return err
	}
	if err := durable.Replace(file, data); err != nil {
		return err
	}
	return durable.Replace(filepath.Join(d.StreamDir(stream), "meta.sum"), hex.AppendEncode(nil, checksum(stream, data)))
}
