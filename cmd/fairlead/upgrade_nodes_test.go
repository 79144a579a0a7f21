package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// nodeFilesOf reads node files for the nodes a, b and so on.
func nodeFilesOf(t *testing.T, texts ...string) nodeFiles {
	t.Helper()
	var paths []string
	for i, text := range texts {
		path := filepath.Join(t.TempDir(), "node.yaml")
		if err := os.WriteFile(path, fmt.Appendf(nil, "node: {name: %c}\n%s", 'a'+i, text), 0o600); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path)
	}
	files, err := readNodeFiles(paths)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestPreviewListsNodesThatStartToRequireTokens(t *testing.T) {
	files := nodeFilesOf(t, "listen: {http_access: open}", "")
	values := []api.Setting{
		{Key: config.KeyHTTPAccess, Value: "open", Source: api.SourceNodeFile, Nodes: []string{"a", "b", "c"}},
		{Key: config.KeyHTTPAccess, Value: "token", Source: api.SourceNodeFile, Nodes: []string{"d"}},
	}
	if got := fmt.Sprint(files.closing(values)); got != "[b c]" {
		t.Errorf("got %s, want b and c", got)
	}
	values = append(values, api.Setting{Key: config.KeyHTTPAccess, Value: "open", Source: api.SourceCluster})
	if got := files.closing(values); len(got) > 0 {
		t.Errorf("with a cluster setting: got %s", got)
	}
}

func TestPreviewListsNodesThatCannotUpgradeOneAtATime(t *testing.T) {
	files := nodeFilesOf(t, "tls: {insecure: true}", "tls: {ca: a, cert: b, key: c}")
	expires := new(time.Now())
	nodes := []api.NodeStatus{
		{Name: "plain", State: "alive"}, {Name: "certified", State: "alive", CertificateExpires: expires},
		{Name: "a", State: "alive"}, {Name: "b", State: "alive", CertificateExpires: expires},
		{Name: "unknown", State: "dead"},
	}
	if got := fmt.Sprint(files.unprotected(nodes)); got != "[plain b]" {
		t.Errorf("got %s, want plain and b", got)
	}
	if got := files.unprotected(nodes[:1]); len(got) > 0 {
		t.Errorf("a single node: got %s", got)
	}
}

func TestPreviewListsNodeFilesThatStop(t *testing.T) {
	files := nodeFilesOf(t, "", "secrets: {command_dir: /opt/commands}", "secrets: {confine_commands: false}",
		"listen: {gossip: '10.0.0.11:7946', cluster: '10.0.0.11:7947'}\ntls: {ca: a, cert: b, key: c}")
	if len(files.refused) != 1 || !strings.Contains(files.refused[0].Text, "cluster.gossip_key: is required") {
		t.Errorf("got %v, want the file without a gossip key", files.refused)
	}
	d := &config.Deployment{SendPorts: map[string]config.SendPort{
		"mail": {Endpoint: map[string]any{"token_command": []any{"get-token"}}}, "plain": {},
	}}
	if got := files.refusedPrograms(d); len(got) != 1 || got[0].Endpoints[0] != "port mail" {
		t.Errorf("got %v, want port mail once", got)
	}
}
