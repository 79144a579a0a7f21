package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSetupNamesTheSettingsThatItDrops(t *testing.T) {
	m := newMachine(t)
	setUp := func(cluster string) result {
		must(os.RemoveAll(filepath.Join(m.dir, "data")))
		return m.setUp("node-a", "init", cluster, "--host", "127.0.0.1")
	}
	edit := func() {
		text, err := os.ReadFile(m.file())
		must(err)
		edits := strings.NewReplacer("  socket:", "  http_tls: true\n  socket:", "profile: lan", "profile: wan", "join: []", `join: ["127.0.0.1:1"]`)
		must(os.WriteFile(m.file(), []byte(edits.Replace(string(text))), 0o600))
	}
	setUp("edi").expect(t, exitOK, "is ready to start")
	edit()
	setUp("edi").expect(t, exitOK, "lacks or changes cluster.profile, listen.http_tls. ")

	edit()
	if r := setUp("other"); r.code != exitOK || strings.Contains(r.out, "lacks or changes") {
		t.Errorf("with the file of another cluster: got %+v", r)
	}
}
