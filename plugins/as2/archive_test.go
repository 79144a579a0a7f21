package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestTheManualsCommandsVerifyBothArchives(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	archive := tree{"archive_directory": dir}
	r := start(t, setup{location: archive, port: archive})
	r.exchange("leaves no proof", sdk.Rejected)
	must(r.exchange(document, sdk.Accepted))
	proofs := must(filepath.Glob(filepath.Join(dir, "*", "*")))
	if len(proofs) != 2 {
		t.Fatalf("got %q, want one proof for each direction", proofs)
	}
	_, script, _ := strings.Cut(string(must(os.ReadFile("README.md"))), "tar xf ID-sent.tar")
	script, _, _ = strings.Cut(script, "```")
	for _, proof := range proofs {
		out := shell(t, t.TempDir(), "tar xf "+proof+script)
		if strings.Count(out, "Verification successful") != 2 || !strings.Contains(out, "Received-Content-MIC") {
			t.Errorf("%s: %s", proof, out)
		}
	}
}

func TestMessagesWaitForTheArchive(t *testing.T) {
	t.Parallel()
	missing := tree{"archive_directory": filepath.Join(t.TempDir(), "missing")}
	for _, s := range []setup{{location: missing}, {port: missing}} {
		if err := start(t, s).send(document); !sdk.IsDisconnected(err) {
			t.Errorf("got %v, want the message to wait", err)
		}
	}
}
