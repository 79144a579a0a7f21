package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// secretsNode is a fake node that stores secrets.
type secretsNode struct {
	*fakeNode
	values map[string]string
}

func (n *secretsNode) Secrets(context.Context) ([]api.Secret, error) {
	return []api.Secret{{Name: "bank", Changed: *at(1763812800), UsedBy: []string{"orders", "erp"}}}, nil
}

func (n *secretsNode) SetSecret(_ context.Context, name, value string) error {
	n.values[name] = value
	return nil
}

func (n *secretsNode) RemoveSecret(_ context.Context, name string) error {
	return api.Conflict("secret %s is used by orders; deploy without it first", name)
}

func (n *secretsNode) RotateKey(context.Context) error { return nil }

func TestSecretsAreReadFromInputOrFileAndNeverPrinted(t *testing.T) {
	n := &secretsNode{healthyNode(), map[string]string{}}
	address := serve(t, n)
	file := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(file, []byte("line one\nline two\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		typed string
		args  []string
		want  string
	}{
		{"hunter2\n", []string{"bank"}, "hunter2"},
		{" two words ", []string{"bank"}, " two words "},
		{"", []string{"bank", file}, "line one\nline two"},
		{strings.Repeat("x", secrets.MaxValue) + "\r\n", []string{"bank"}, strings.Repeat("x", secrets.MaxValue)},
	} {
		r := fairleadIn(t, environment{in: strings.NewReader(tt.typed)}, append([]string{"--address", address, "secret", "set"}, tt.args...)...)
		if r.code != 0 || n.values["bank"] != tt.want || strings.Contains(r.out+r.err, tt.want) {
			t.Errorf("%q: %d %q %q, and the secret has %d bytes", tt.args, r.code, r.out, r.err, len(n.values["bank"]))
		}
	}
	for name, tt := range map[string]struct{ typed, name, want string }{
		"empty": {"\n", "bank", "is empty"}, "too long": {strings.Repeat("x", secrets.MaxValue+1), "bank", "limit of 65536 bytes"},
		"no name": {"x", "a b", "invalid secret name"},
	} {
		if r := fairleadIn(t, environment{in: strings.NewReader(tt.typed)}, "--address", address, "secret", "set", tt.name); r.code != 2 || !strings.Contains(r.err, tt.want) {
			t.Errorf("%s: %d %q, want 2 and %q", name, r.code, r.err, tt.want)
		}
	}
	r := fairlead(t, "--address", address, "secret", "list")
	if r.code != 0 || !strings.Contains(r.out, "orders, erp") {
		t.Errorf("list: %d %q %q", r.code, r.out, r.err)
	}
	if r := fairlead(t, "--address", address, "secret", "delete", "bank"); r.code != 1 || !strings.Contains(r.err, "used by orders") {
		t.Errorf("delete: %d %q", r.code, r.err)
	}
}
