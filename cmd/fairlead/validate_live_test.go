package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// builtAdapters builds real adapters and returns their directory.
func builtAdapters(t *testing.T, names ...string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: compiles programs")
	}
	dir := t.TempDir()
	for _, name := range names {
		installAdapter(t, dir, name, "../../plugins/"+name)
	}
	return dir
}

// silentServer returns the address of a server that accepts connections and never responds.
func silentServer(t *testing.T) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

func TestValidateLiveReportsEndpoints(t *testing.T) {
	adapters, dir := builtAdapters(t, "file", "ftp"), t.TempDir()
	in := filepath.Join(dir, "in")
	if err := os.Mkdir(in, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"a.edi", "b.edi", "c.txt"} {
		write(t, filepath.Join(in, name), "five!")
	}
	t.Setenv("FAIRLEAD_TEST_SECRET", "s3cret-Passw0rd")
	app := filepath.Join(dir, "app.yaml")
	write(t, app, fmt.Sprintf(`hosts: {h: {clustered: true}}
receive_locations:
  good: {host: h, adapter: file, endpoint: {directory: %q, pattern: "*.edi", stable_for: 0s}, to: [out]}
  hangs: {host: h, adapter: ftp, endpoint: {address: %q, user: u, password: "${env:FAIRLEAD_TEST_SECRET}", timeout: 10m}, to: [out]}
  unresolved: {host: h, adapter: ftp, endpoint: {address: "127.0.0.1:1", user: u, password: "${env:FAIRLEAD_TEST_NONE}"}, to: [out]}
  secret: {host: h, adapter: ftp, endpoint: {address: "127.0.0.1:2", user: u, password: "${secret:bank}"}, to: [out]}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: %q}}
`, in, silentServer(t), filepath.Join(dir, "missing")))

	// Any endpoint can exceed the short timeout, so a second run checks the results of the others.
	hung := fairlead(t, "validate", app, "--adapters", adapters, "--live", "--endpoint-timeout", "2s")
	if hung.code != exitInvalid || !strings.Contains(hung.err, fmt.Sprint(strings.Count(hung.out, "  error: "), " problems")) ||
		!strings.Contains(hung.out, "receive location hangs (ftp)\n  error: timed out after 2s") || !strings.Contains(hung.out, "send port out (file)\n") {
		t.Errorf("exit status %d, want the timeout as one of the problems:\n%s%s", hung.code, hung.out, hung.err)
	}
	r := fairlead(t, "validate", app, "--adapters", adapters, "--live", "--items", "1", "--only", "good,unresolved,secret,out")
	if r.code != exitInvalid || !strings.Contains(r.err, "3 problems") {
		t.Errorf("exit status %d: %s", r.code, r.err)
	}
	for _, want := range []string{
		"receive location good (file)\n", "  would be picked up: 2\n    a.edi (5 bytes, ", "    and 1 more\n", "  skipped: 1: pattern \"*.edi\"\n    c.txt\n",
		"error: on this machine: password: environment variable FAIRLEAD_TEST_NONE",
		"--set receive_locations.secret.endpoint.PROPERTY='${env:NAME}'",
		"send port out (file)\n  error: examine: stat ",
	} {
		if !strings.Contains(r.out, want) {
			t.Errorf("output lacks %q:\n%s", want, r.out)
		}
	}
	if all := hung.out + hung.err + r.out + r.err; strings.Contains(all, "s3cret") {
		t.Errorf("the password is shown:\n%s", all)
	}

	r = fairlead(t, "validate", app, "--adapters", adapters, "--live", "--only", "good", "-o", "json")
	var all []fileResult
	if err := json.Unmarshal([]byte(r.out), &all); err != nil || r.code != exitOK {
		t.Fatalf("exit status %d, %v:\n%s%s", r.code, err, r.out, r.err)
	}
	if !all[0].OK || len(all[0].Live) != 1 || all[0].Live[0].Count != 2 || all[0].Live[0].Rejected[0].Names[0] != "c.txt" {
		t.Errorf("found %+v", all)
	}
}

func TestValidateLiveFlags(t *testing.T) {
	app := filepath.Join(t.TempDir(), "app.yaml")
	write(t, app, goodDeployment)
	for _, args := range [][]string{{"--only", "x"}, {"--items", "3"}, {"--live", "--items", "-1"}, {"--live", "--endpoint-timeout", "0s"}} {
		if r := fairlead(t, append([]string{"validate", app}, args...)...); r.code != exitInvalid {
			t.Errorf("%q: exit status %d: %s", args, r.code, r.err)
		}
	}
	r := fairlead(t, "validate", app, "--live", "--only", "nobody")
	if r.code != exitInvalid || !strings.Contains(r.out, "no receive location or send port with this name") {
		t.Errorf("exit status %d:\n%s%s", r.code, r.out, r.err)
	}
	if r := fairlead(t, "validate", app, "--live"); r.code != exitInvalid || !strings.Contains(r.out, "adapter ftp is not installed; specify its directory with --adapters") {
		t.Errorf("exit status %d:\n%s%s", r.code, r.out, r.err)
	}
}

// exportingNode exports one secret and counts the exports.
type exportingNode struct {
	*fakeNode

	value   string
	exports atomic.Int32
}

func (n *exportingNode) ExportSecrets(_ context.Context, passphrase string) ([]byte, error) {
	n.exports.Add(1)
	return sealCheaply(passphrase, must2(json.Marshal(map[string]string{"bank": n.value}))), nil
}

func TestValidateLiveReadsSecretsFromNodeOfNodeFile(t *testing.T) {
	node := &exportingNode{fakeNode: healthyNode(), value: "value-of-bank"}
	file := filepath.Join(t.TempDir(), "node.yaml")
	write(t, file, fmt.Sprintf("node: {name: node-a}\nlisten: {socket: %q}\n", strings.TrimPrefix(serve(t, node), "unix:")))
	cmd := &cobra.Command{}
	cmd.SetContext(t.Context())
	c := &cli{env: environment{getenv: func(name string) string { return map[string]string{addressEnv: "unix:missing.sock"}[name] }}}
	v := &validator{c: c, cmd: cmd, inputs: map[string]input{}}
	must(v.configure([]string{file}, nil))
	if node.exports.Load() != 0 {
		t.Error("secrets were exported before any was needed")
	}
	if got, err := v.resolver.Text(t.Context(), "${secret:bank}"); got != node.value || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, node.value)
	}
	if _, err := v.resolver.Text(t.Context(), "${secret:other}"); err == nil || !strings.Contains(err.Error(), "fairlead secret set other") {
		t.Errorf("missing secret: got %v", err)
	}
	if got := node.exports.Load(); got != 1 {
		t.Errorf("got %d exports, want 1", got)
	}
}

func TestValidateLiveNeverReadsSecretsFromAnotherNode(t *testing.T) {
	other := &exportingNode{fakeNode: healthyNode(), value: "value-of-bank"}
	address, file := serve(t, other), filepath.Join(t.TempDir(), "node.yaml")
	write(t, file, fmt.Sprintf("node: {name: node-a}\nlisten: {socket: %q}\n", strings.TrimPrefix(address, "unix:")+".missing"))
	cmd := &cobra.Command{}
	cmd.SetContext(t.Context())
	c := &cli{env: environment{getenv: func(name string) string { return map[string]string{addressEnv: address}[name] }}}
	v := &validator{c: c, cmd: cmd, inputs: map[string]input{}}
	must(v.configure([]string{file}, nil))
	if _, err := v.resolver.Text(t.Context(), "${secret:bank}"); err == nil || other.exports.Load() != 0 {
		t.Errorf("got error %v and %d exports from the other node", err, other.exports.Load())
	}
}

func TestLiveCountIsOmittedOnlyIfNothingWasExamined(t *testing.T) {
	for found, want := range map[*adapterpb.Examination]bool{
		{Steps: []*adapterpb.Examination_Step{{Name: "query", Detail: "0 rows"}}}: true,
		{Count: 1}: true,
		{Warnings: []string{"the connection was not tested"}}: false,
	} {
		var e endpointResult
		e.fill(found)
		if e.examined != want {
			t.Errorf("%v: examined is %t, want %t", found, e.examined, want)
		}
	}
}
