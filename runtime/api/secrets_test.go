package api

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// secretBackend stores secrets unencrypted.
type secretBackend struct {
	*fakeBackend
	values map[string]string
}

func (k *secretBackend) Secrets(context.Context) ([]Secret, error) {
	var list []Secret
	for name := range k.values {
		list = append(list, Secret{Name: name, UsedBy: []string{}})
	}
	return list, nil
}

func (k *secretBackend) SetSecret(_ context.Context, name, value string) error {
	k.values[name] = value
	return nil
}

func (k *secretBackend) RemoveSecret(_ context.Context, name string) error {
	if _, ok := k.values[name]; !ok {
		return NotFound("the cluster has no secret %q", name)
	}
	delete(k.values, name)
	return nil
}

func (k *secretBackend) RotateKey(context.Context) error { return nil }

func TestSecretsThroughTheAPI(t *testing.T) {
	k := &secretBackend{fakeBackend: sample(), values: map[string]string{}}
	s, socket := serveOn(t, k, Options{})
	c, ctx := dial(t, socket), within(t)
	longest := strings.Repeat("\x01", secrets.MaxValue) // each character takes six bytes in JSON
	for name, value := range map[string]string{"bank": "a \"word\"\nand another", "key-1.pem": longest} {
		if err := c.SetSecret(ctx, name, value); err != nil || k.values[name] != value {
			t.Errorf("%s: %v, received %d bytes", name, err, len(k.values[name]))
		}
	}
	for name, value := range map[string]string{"bank": "", "a b": "x", "long": longest + "x"} {
		if err := c.SetSecret(ctx, name, value); err == nil {
			t.Errorf("%q with %d bytes was accepted", name, len(value))
		}
	}
	if list, err := c.Secrets(ctx); err != nil || len(list) != 2 {
		t.Errorf("the list is %v, %v", list, err)
	}
	if resp := do(t, s, "GET", "/v1/secrets", "", nil); resp.status != 200 || strings.Contains(resp.body, "word") {
		t.Errorf("got %d %s", resp.status, resp.body)
	}
	if err := c.RemoveSecret(ctx, "bank"); err != nil || len(k.values) != 1 {
		t.Errorf("remove: %v, left %d", err, len(k.values))
	}
	var p *Problem
	if err := c.RemoveSecret(ctx, "bank"); !errors.As(err, &p) || p.Type != TypeNotFound {
		t.Errorf("remove again: %v", err)
	}
	if err := c.RotateKey(ctx); err != nil {
		t.Error(err)
	}
}

// Programs that embed the API with their own backend keep working.
func TestSecretStoreIsOptional(t *testing.T) {
	s, _ := serveOn(t, sample(), Options{})
	if resp := do(t, s, "GET", "/v1/secrets", "", nil); resp.status != 404 {
		t.Errorf("got %d, want 404", resp.status)
	}
}

func TestSecretIsTrimmedOnlyOnRequest(t *testing.T) {
	k := &secretBackend{fakeBackend: sample(), values: map[string]string{}}
	_, socket := serveOn(t, k, Options{})
	c, ctx := dial(t, socket), within(t)
	for value, trimmed := range map[string]string{"a \n": "a ", "a\r\n": "a", "a\nb\n\n": "a\nb\n", "a\r\nb": "a\r\nb"} {
		if err := c.SetSecret(ctx, "exact", value); err != nil || k.values["exact"] != value {
			t.Errorf("%q was stored as %q (%v)", value, k.values["exact"], err)
		}
		err := c.change(ctx, setSecret.path("typed"), SecretValue{Value: value, TrimNewline: true}, &struct{}{})
		if err != nil || k.values["typed"] != trimmed {
			t.Errorf("%q was trimmed to %q (%v), want %q", value, k.values["typed"], err, trimmed)
		}
	}
	if c.change(ctx, setSecret.path("typed"), SecretValue{Value: "\n", TrimNewline: true}, &struct{}{}) == nil {
		t.Error("a lone newline was accepted")
	}
}
