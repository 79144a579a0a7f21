package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestConfine(t *testing.T) {
	dir := t.TempDir()
	program := filepath.Join(dir, "get-token")
	if err := os.WriteFile(program, nil, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		dir       string
		words     []any
		violation string
	}{
		{dir, []any{"get-token", "mail"}, ""},
		{dir, []any{program, "mail"}, ""},
		{"", []any{"get-token"}, "set secrets.command_dir"},
		{dir, []any{"/usr/bin/touch"}, "not in secrets.command_dir"},
		{dir, []any{"../get-token"}, "not in secrets.command_dir"},
		{dir, []any{dir + "/../bin/get-token"}, "not in secrets.command_dir"},
		{dir, []any{".."}, "not in secrets.command_dir"},
		{dir, []any{"${env:PROGRAM}"}, "not in secrets.command_dir"},
		{dir, []any{"get-token ${env:MORE}"}, "not in secrets.command_dir"},
		{dir, []any{program, "--key=${secret:key}"}, "in ps"},
		{dir, []any{program, "${file:/etc/key}"}, "in ps"},
	} {
		properties := map[string]any{"run": tt.words}
		got, err := SecretsSection{CommandDir: tt.dir, ConfineCommands: true}.Confine(properties, []string{"run", "unset"})
		if tt.violation == "" && (err != nil || fmt.Sprint(got["run"]) != "["+program+" mail]") {
			t.Errorf("%v: got %v, %v", tt.words, got, err)
		}
		if tt.violation == "" {
			continue
		}
		if err == nil || !strings.Contains(err.Error(), tt.violation) {
			t.Errorf("%v: got %v, want an error with %q", tt.words, err, tt.violation)
		}
		got, err = SecretsSection{CommandDir: tt.dir}.Confine(properties, []string{"run"})
		if err != nil || fmt.Sprint(got["run"]) != fmt.Sprint(tt.words) {
			t.Errorf("%v without confinement: got %v, %v", tt.words, got, err)
		}
	}
}
