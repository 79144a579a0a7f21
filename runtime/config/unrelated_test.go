package config

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyOtherToolsFilesAreUnrelated(t *testing.T) {
	for _, tt := range []struct {
		name, content string
		want          bool
	}{
		{"azure-pipelines.yml", "trigger: [main]\npr: none\nresources: {}\nvariables: {a: b}\nsteps: [{script: make}]", true},
		{"docker-compose.yml", "version: '3'\nservices: {db: {image: x}}\nvolumes: {}", true},
		{"pyproject.toml", "[project]\nname = 'x'", true},
		{"manifests.yaml", "apiVersion: v1\nkind: A\n---\nkind: !Ref B", true},
		{"variables.yaml", "variables: {a: b}", false},
		{"variables.toml", "[variables]\na = 'b'", false},
		{"customers.yaml", "tables: {customers: {rows: {acme: {user: a}}}}", false},
		{"schema.yaml", "tables: {orders: {columns: [id], rows: 5}}", true},
		{"schema.json", `{"table": "orders"}`, true},
		{"merge.yaml", "<<: {hosts: {}}", false},
		{"misspelled.yaml", "recieve_locations: {}", false},
		{"headless.yaml", "erp:\n  adapter: file", false},
		{"rules.yaml", "forwarding:\n  - to: [erp]", false},
		{"playbook.yaml", "- hosts: all\n  tasks: []", true},
		{"partners.yaml", "[acme, initech]", true},
		{"routes.yaml", "- name: all\n  to: [erp]", false},
		{"bulleted.yaml", "- send_ports: {}", false},
		{"malformed.yaml", "a: [", false},
		{"empty.yaml", "", false},
	} {
		path := filepath.Join(t.TempDir(), tt.name)
		if err := os.WriteFile(path, []byte(tt.content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := IsUnrelatedFile(path); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestAWatchedDirectorySkipsUnrelatedFiles(t *testing.T) {
	w := &watch{path: t.TempDir()}
	app := filepath.Join(w.path, "app.yaml")
	if err := os.WriteFile(filepath.Join(w.path, "compose.yaml"), []byte("services: {}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := w.readDirectory(); err == nil {
		t.Error("a directory without deployment files was read as an empty deployment")
	}
	if err := os.WriteFile(app, []byte("hosts: {}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if m, err := w.readDirectory(); err != nil || m.Name != app {
		t.Errorf("got %+v, %v; want only app.yaml", m, err)
	}
}
