package operations

import (
	"archive/zip"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A support bundle describes the running system and contains no secrets, wherever they were
// configured.
func TestSupportBundleContainsNoSecrets(t *testing.T) {
	t.Parallel()
	m, other := newMachine(t), newMachine(t)
	for _, each := range []*machine{m, other} {
		each.Init("edi")
		each.startHealthy()
	}
	m.Run("secret", "set", "partner", m.file("canary", "canary-in-the-vault"))
	token := strings.TrimSpace(m.Run("token", "make", "grafana"))
	m.deploy(`# the password was canary-in-a-comment
hosts: {files: {clustered: true}}
send_ports:
  out: {host: files, adapter: ftp, endpoint: {address: "127.0.0.1:1", user: me, password: canary-in-the-file}}
  safe: {host: files, adapter: ftp, endpoint: {address: "127.0.0.1:1", user: me, password: "${secret:partner}"}}
`)
	m.AwaitOutput("safe", "status")
	_, _ = m.Try("doctor", "-c", "node.yaml", "--bundle", "support.zip", "--log", "log") // it may have findings
	z, err := zip.OpenReader(filepath.Join(m.Dir, "support.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	gossip, err := os.ReadFile(filepath.Join(m.Dir, "data", "tls", "gossip.key"))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, f := range z.File {
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		all[strings.TrimPrefix(f.Name, "fairlead/")] = string(data)
		for _, secret := range []string{"canary", token, strings.TrimSpace(string(gossip)), "PRIVATE KEY"} {
			if strings.Contains(string(data), secret) {
				t.Errorf("%s holds a secret", f.Name)
			}
		}
	}
	for name, want := range map[string]string{
		"deployment.yaml": "${secret:partner}", "status.json": `"cluster"`, "node.json": "gossip_key", "events.json": "token-made",
		"metrics.txt": "fairlead_node_info", "log.txt": "node started", "doctor.json": "disk", "adapters.json": `"ftp"`,
	} {
		if !strings.Contains(all[name], want) {
			t.Errorf("%s lacks %s: %.300s", name, want, all[name])
		}
	}

	// Secrets move to another cluster in an encrypted file.
	m.Run("secret", "export", "secrets.age")
	sealed, err := os.ReadFile(filepath.Join(m.Dir, "secrets.age"))
	if err != nil {
		t.Fatal(err)
	}
	m.unseen("canary", sealed)
	m.unseen("partner", sealed)
	from := filepath.Join(m.Dir, "secrets.age")
	other.Run("secret", "import", from)
	other.AwaitOutput("partner", "secret", "list")
	if out, err := other.Try("secret", "import", from); err == nil || !strings.Contains(out, "--replace") {
		t.Errorf("secrets were overwritten without a warning: %v %s", err, out)
	}
}
