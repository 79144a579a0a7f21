package python

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The Ruby adapter uses no SDK and implements only docs/protocol.md. A change that breaks it
// must be announced to adapter authors.
func TestAdapterWithoutSDK(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs Ruby")
	}
	if out, err := exec.Command("/usr/bin/ruby", "-e", `require "grpc"`).CombinedOutput(); err != nil {
		t.Skipf("no Ruby with gRPC (Debian: ruby-grpc; `make servers` installs it): %v: %s", err, out)
	}
	messages := t.TempDir()
	if out, err := exec.Command("protoc", "-I", "../../sdk/proto", "--ruby_out="+messages, "adapter.proto").CombinedOutput(); err != nil {
		t.Skipf("no protoc (Debian: protobuf-compiler): %v: %s", err, out)
	}
	install := func(output string) {
		generated, err := os.ReadFile(filepath.Join(messages, "adapter_pb.rb"))
		if err != nil {
			t.Fatal(err)
		}
		adapter, err := os.ReadFile("testdata/drop.rb")
		if err != nil {
			t.Fatal(err)
		}
		script := bytes.Join([][]byte{[]byte("#!/usr/bin/ruby\n"), generated, adapter}, nil)
		if err := os.WriteFile(output, script, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	filesArriveOnce(t, "drop", "", install)
	path := filepath.Join(t.TempDir(), "fairlead-adapter-drop")
	install(path)
	passesTheKit(t, path, "testdata/drop.yaml")
}
