package handler

import "testing"

func TestDirectoryIsTheRequiredLocalPath(t *testing.T) {
	const schema = `{"required": ["root", "address"], "properties": {
		"address": {}, "ca_file": {"x-fairlead-local-path": true}, "root": {"x-fairlead-local-path": true}}}`
	b := Binary{Send: &Side{Schema: []byte(schema)}}
	properties := map[string]any{"address": "/remote", "ca_file": "/mnt/ca.pem", "root": "/mnt/out"}
	if got := b.Directory(false, properties); got != "/mnt/out" {
		t.Errorf("got %q, want /mnt/out", got)
	}
	if got := b.Directory(true, properties); got != "" {
		t.Errorf("without a receive side: got %q", got)
	}
}
