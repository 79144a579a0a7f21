package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestTheManualsCommandsVerifyBothArchives(t *testing.T) {
	t.Parallel()
	for _, sign := range []string{"sha1", "sha-256", "sha-512"} {
		verifyArchives(t, sign)
	}
}

func archived(dir, suffix string) []string {
	return must(filepath.Glob(filepath.Join(dir, "*", "*"+suffix)))
}

func verifyArchives(t *testing.T, sign string) {
	dir := t.TempDir()
	r := start(t, setup{location: tree{"archive_directory": dir}, port: tree{"archive_directory": dir, "sign": sign}})
	r.exchange("leaves no proof", sdk.Rejected)
	must(r.exchange(document, sdk.Accepted))
	await.Until(t, "the proof is confirmed", func() bool { return len(archived(dir, receivedSuffix)) == 1 })
	proofs := archived(dir, "")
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

func TestUndecidedMessageKeepsItsOriginalAndClaimsNoMDN(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start(t, setup{location: tree{"archive_directory": dir}}).exchange(document, sdk.Undecided)
	proofs := archived(dir, originalSuffix)
	if len(proofs) != 1 {
		t.Fatalf("got %q, want the original", archived(dir, ""))
	}
	if got := string(must(os.ReadFile(proofs[0]))); !strings.Contains(got, document) || strings.Contains(got, "mdn.mime") {
		t.Error("the archive must have the document and no MDN")
	}
}

func TestMissingArchiveAlertsBeforeTheFirstMessage(t *testing.T) {
	t.Parallel()
	missing := tree{"archive_directory": filepath.Join(t.TempDir(), "missing")}
	r := start(t, setup{location: missing, port: missing})
	for _, warning := range []string{r.receiver.WaitNote("in"), r.sender.WaitNote("out")} {
		if !strings.Contains(warning, "archive_directory") {
			t.Errorf("got %q, want a warning about the archive", warning)
		}
	}
}
