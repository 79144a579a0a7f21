package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/sdk"
)

func loginTo(t *testing.T, s *servers.Server, offset int) map[string]any {
	t.Helper()
	key, err := os.ReadFile(s.Info["host_key"])
	if err != nil {
		t.Fatal(err)
	}
	return map[string]any{"address": s.Address(offset), "user": s.Info["user"], "password": s.Info["password"], "host_keys": []string{string(key)}}
}

// roundTrip sends files, compares them with what the server has stored, and receives them again.
func roundTrip(t *testing.T, props map[string]any, direct bool, stored func(name string) string) {
	t.Helper()
	want := map[string]string{"empty": "", "größe [1].edi": "x", "big": strings.Repeat("0123456", 500_000)}
	for name, content := range want {
		k := newSink(t, with(props, "name", name, "direct_upload", direct, "create_directories", true))
		send(t, k, newMessage(t, "an earlier version"))
		send(t, k, newMessage(t, content))
		if got := stored(name); got != content {
			t.Errorf("%s differs on the server: %d bytes, want %d", name, len(got), len(content))
		}
	}
	src := newSource(t, with(props, "stable_for", "0s"))
	items := list(t, src)
	for name, content := range want {
		if got, err := read(t, src, items[name]); err != nil || string(got) != content {
			t.Fatalf("read %s: %d bytes, %v", name, len(got), err)
		}
		if err := src.Settle(testContext(t), items[name]); err != nil {
			t.Error(err)
		}
	}
	if left := list(t, src); len(left) != 0 {
		t.Errorf("%d files remain", len(left))
	}
}

func TestMinaSSHD(t *testing.T) {
	s := servers.Start(t, "mina-sshd")
	for _, direct := range []bool{false, true} {
		roundTrip(t, with(loginTo(t, s, 0), "directory", "a/b"), direct, func(name string) string {
			content, err := os.ReadFile(filepath.Join(s.Data, "a/b", name))
			if err != nil {
				t.Error(err)
			}
			return string(content)
		})
	}
}

func TestMinIO(t *testing.T) {
	s := servers.Start(t, "minio", "GATEWAYS=1", "START_TIMEOUT=300")
	props := with(loginTo(t, s, 1), "directory", "/"+servers.Bucket+"/a/b")
	roundTrip(t, props, true, func(name string) string { return s.Rclone(t, "cat", servers.Remote("a/b/"+name)) })

	for _, ifExists := range []string{"replace", "fail", "rename", "append"} {
		err := newSink(t, with(props, "if_exists", ifExists)).Send(testContext(t), newMessage(t, "order"))
		if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "direct_upload: true") {
			t.Errorf("%s: got %v, want the port to wait and name the remedy", ifExists, err)
		}
	}

	s.Control(t, "add-minio-user", "reader", "secret123",
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:Get*","s3:List*"],"Resource":["arn:aws:s3:::*"]}]}`)
	k := newSink(t, with(props, "user", "reader", "password", "secret123", "direct_upload", true))
	if err := k.Send(testContext(t), newMessage(t, "")); err == nil || !strings.Contains(err.Error(), "verify the upload") {
		t.Errorf("got %v for an upload that the server confirmed and did not store", err)
	}
}
