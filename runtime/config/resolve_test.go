package config

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestReferencesAreResolved(t *testing.T) {
	t.Setenv("TEST_HOST", "queue.example")
	dir := t.TempDir()
	secret := filepath.Join(dir, "secret")
	if err := os.WriteFile(secret, []byte("\ufeffpass \"word\"\n\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := Resolver{}.Resolve(t.Context(), map[string]any{
		"broker":   "nats://${env:TEST_HOST}:4222/${env:TEST_HOST}",
		"password": "${file:" + secret + "}",
		"literal":  "$${env:TEST_HOST} costs 5$",
		"size":     int64(9007199254740993),
		"list":     []any{"${env:TEST_HOST}", true, nil},
		"section":  map[string]any{"a": "${env:TEST_HOST}"},
	})
	if err != nil {
		t.Fatal(err)
	}
	// One trailing line break comes from the editor; any others belong to the secret.
	want := `{"broker":"nats://queue.example:4222/queue.example","list":["queue.example",true,null],"literal":"${env:TEST_HOST} costs 5$",` +
		`"password":"pass \"word\"\n","section":{"a":"queue.example"},"size":9007199254740993}`
	if string(got) != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestResolveReportsAllErrorsWithoutValues(t *testing.T) {
	dir := t.TempDir()
	binary, empty, big := filepath.Join(dir, "binary"), filepath.Join(dir, "empty"), filepath.Join(dir, "big")
	for path, content := range map[string]string{binary: "hunter2\xff", empty: "\n", big: strings.Repeat("x", maxReferenced+1)} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("TEST_EMPTY", "")
	_, err := Resolver{}.Resolve(t.Context(), map[string]any{
		"a": "hunter2${env:TEST_NOT_SET}",
		"b": []any{"${file:/does/not/exist}"},
		"c": "${file:" + dir + "}",
		"d": "${file:" + binary + "}",
		"e": "${file:" + empty + "}",
		"f": "${file:" + big + "}",
		"g": "${env:TEST_EMPTY}",
		"h": "${secret:hunter2}",
		"i": "hunter2${",
	})
	if err == nil {
		t.Fatal("got no error")
	}
	got := strings.ReplaceAll(err.Error(), dir, "DIR")
	want := `a: environment variable TEST_NOT_SET is not set on this node; set it for the service
b[0]: file /does/not/exist does not exist on this node
c: file DIR is not a regular file
d: the referenced value is not valid UTF-8
e: ${file:DIR/empty} is empty on this node
f: file DIR/big is larger than 64 KiB
g: ${env:TEST_EMPTY} is empty on this node
h: ${secret:hunter2} can only be resolved by a running node
i: contains ${ without a closing }; use ${secret:NAME}, ${env:NAME}, ${file:/path} or ${command:NAME}, or $${ for a literal ${`
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestResolvingEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := (Resolver{}).Resolve(ctx, map[string]any{"a": "${env:PATH}"}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want that of the context", err)
	}
}

func TestSecretsOfTheCluster(t *testing.T) {
	r := Resolver{Secret: func(name string) (string, error) {
		if name != "bank" {
			return "", errors.New("the cluster has no secret " + name)
		}
		return "two\nlines\n", nil // secrets are not trimmed
	}}
	properties := map[string]any{"password": "${secret:bank}", "list": []any{map[string]any{"a": "x-${secret:bank}${env:HOME}"}}}
	data, err := r.Resolve(t.Context(), map[string]any{"password": "${secret:bank}"})
	if want := `{"password":"two\nlines\n"}`; err != nil || string(data) != want {
		t.Errorf("got %s, %v; want %s", data, err, want)
	}
	if _, err := r.Resolve(t.Context(), map[string]any{"a": "${secret:other}"}); err == nil || !strings.Contains(err.Error(), "no secret other") {
		t.Errorf("got %v", err)
	}
	if got := SecretsIn(properties); !slices.Equal(got, []string{"bank"}) {
		t.Errorf("the secrets in %v are %v", properties, got)
	}
}

// Errors contain neither the command's arguments nor its output.
func TestCommandReferences(t *testing.T) {
	dir := t.TempDir()
	for name, script := range map[string]string{
		"tell": `printf '%s\n' "$@"`, "fail": "echo hunter2; echo hunter2 >&2; exit 3", "flood": "yes hunter2", "none": "exit 0",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	r := Resolver{CommandDir: dir}
	data, err := r.Resolve(t.Context(), map[string]any{"password": "${command:tell $HOME;ls}"})
	if want := `{"password":"$HOME;ls"}`; err != nil || string(data) != want {
		t.Errorf("got %s, %v; want %s: no shell reads the words", data, err, want)
	}
	for command, want := range map[string]string{
		"fail hunter2": "exit status 3", "flood": "more than 64 KiB", "none": "is empty", "missing": "no such file", "../tell x": "invalid command name", "": "invalid command name",
	} {
		_, err := r.Resolve(t.Context(), map[string]any{"a": "${command:" + command + "}"})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want an error with %q and without what was said", command, err, want)
		}
	}
	if _, err := (Resolver{}).Resolve(t.Context(), map[string]any{"a": "${command:tell x}"}); err == nil || !strings.Contains(err.Error(), "secrets.command_dir") {
		t.Errorf("without a directory: %v", err)
	}
}
