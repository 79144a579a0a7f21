package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node"
	"github.com/fairlead-io/fairlead/runtime/transport"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// machine is a directory and three reserved ports for one node.
type machine struct {
	t    *testing.T
	dir  string
	port int
	stop func() // set by start
}

func newMachine(t *testing.T) *machine {
	t.Helper()
	port, release, err := freeport.Take(3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	dir, err := os.MkdirTemp("", "fl") // short enough for a socket path
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return &machine{t: t, dir: dir, port: port}
}

func (m *machine) file() string { return filepath.Join(m.dir, "node.yaml") }
func (m *machine) credentials() authority.Files {
	return authority.FilesIn(filepath.Join(m.dir, "data"))
}
func (m *machine) address(port int) string { return fmt.Sprintf("127.0.0.1:%d", m.port+port) }

// setUp runs `cluster init` or `cluster join`.
func (m *machine) setUp(node string, args ...string) result {
	m.t.Helper()
	return fairlead(m.t, append([]string{"cluster"}, append(args, "-c", m.file(), "--node", node, "--port", fmt.Sprint(m.port))...)...)
}

// start runs the node from its node file until stop is called or the test ends.
func (m *machine) start() (stop func()) {
	m.t.Helper()
	file, err := config.LoadNode(m.file())
	if err != nil {
		m.t.Fatal(err)
	}
	n, err := node.New(node.Config{File: file, Version: "0.0.0-test", Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		m.t.Fatal(err)
	}
	if err := n.Start(m.t.Context()); err != nil {
		m.t.Fatal(err)
	}
	stop = func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		if err := n.Stop(ctx); err != nil {
			m.t.Logf("stop: %v", err)
		}
	}
	m.stop = stop
	m.t.Cleanup(stop)
	return stop
}

// run runs a command against the node's socket.
func (m *machine) run(args ...string) result {
	m.t.Helper()
	return fairlead(m.t, append([]string{"--address", "unix:" + filepath.Join(m.dir, "data", "fairlead.sock")}, args...)...)
}

// awaitOutput waits until a command's output contains text.
func (m *machine) awaitOutput(text string, args ...string) {
	m.t.Helper()
	var r result
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if r = m.run(args...); strings.Contains(r.out, text) {
			return
		}
	}
	m.t.Fatalf("%q never printed %q; last output: %q %q", args, text, r.out, r.err)
}

// joinArgs returns the end of the command that `cluster token create` prints: join ADDRESS TOKEN.
func (m *machine) joinArgs(args ...string) []string {
	m.t.Helper()
	r := m.run(append([]string{"cluster", "token"}, args...)...)
	words := strings.Fields(r.out)
	if r.code != 0 || len(words) != 5 {
		m.t.Fatalf("cluster token: %d %q %q", r.code, r.out, r.err)
	}
	return words[2:]
}

// peerTLS returns the TLS configuration of a peer with this certificate and key.
func (m *machine) peerTLS(credentials []byte) *tls.Config {
	m.t.Helper()
	own := filepath.Join(m.t.TempDir(), "own.pem")
	if err := os.WriteFile(own, credentials, 0o600); err != nil {
		m.t.Fatal(err)
	}
	secured, err := transport.LoadTLS(m.credentials().CA(), own, own)
	if err != nil {
		m.t.Fatal(err)
	}
	return secured
}

// accepts returns nil if the node serves a peer with this certificate and key.
func (m *machine) accepts(credentials []byte) error {
	m.t.Helper()
	conn, err := transport.Dial(m.address(1), m.peerTLS(credentials))
	if err != nil {
		m.t.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(m.t.Context(), 10*time.Second)
	defer cancel()
	_, err = peerpb.NewPeerClient(conn).Status(ctx, &peerpb.StatusRequest{})
	return err
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func issue(t *testing.T, a *authority.Authority, node string, at time.Time) []byte {
	t.Helper()
	data, err := a.Issue(node, []string{"127.0.0.1"}, at)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestJoinFromEmptyDirectory(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("slow: starts real nodes")
	}
	a, b, c := newMachine(t), newMachine(t), newMachine(t)
	if r := a.setUp("node-a", "init", "edi", "--host", "127.0.0.1", "--profile", "wan"); r.code != 0 {
		t.Fatalf("init: %d %q", r.code, r.err)
	}
	founding, err := a.credentials().Founding()
	if err != nil {
		t.Fatal(err)
	}
	ca, err := authority.Parse(founding)
	if err != nil {
		t.Fatal(err)
	}
	// A certificate that is about to expire is renewed automatically.
	aged := issue(t, ca, "node-a", time.Now().Add(-80*24*time.Hour))
	if err := os.WriteFile(a.credentials().Node(), aged, 0o600); err != nil {
		t.Fatal(err)
	}
	a.start()
	a.awaitOutput("node-a", "status")

	join := a.joinArgs()
	if r := b.setUp("node-b", join...); r.code != 0 {
		t.Fatalf("join: %d %q", r.code, r.err)
	}
	if left, err := a.credentials().Founding(); err != nil || left != nil {
		t.Errorf("the CA key is still on disk: %v", err)
	}
	if r := c.setUp("node-c", join...); r.code != 1 || !strings.Contains(r.err, "already used") {
		t.Errorf("reused token: %d %q", r.code, r.err)
	}
	if r := b.setUp("node-b", join...); r.code != 0 || !strings.Contains(r.out, "nothing changed") {
		t.Errorf("repeated join: %d %q", r.code, r.err)
	}
	stop := b.start()
	a.awaitOutput("node-b can decrypt the cluster's secrets", "events")
	b.awaitOutput("node-a", "node", "list")

	if err := a.accepts(read(t, b.credentials().Node())); err != nil {
		t.Errorf("a member is refused: %v", err)
	}
	other, err := authority.New("edi", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for what, credentials := range map[string][]byte{
		"an expired certificate": issue(t, ca, "node-b", time.Now().Add(-100*24*time.Hour)),
		"a foreign certificate":  issue(t, other, "node-b", time.Now()),
	} {
		if a.accepts(credentials) == nil {
			t.Errorf("%s is accepted", what)
		}
	}
	before := read(t, b.credentials().Node())
	secured := a.peerTLS(before)
	secured.NextProtos = []string{"fairlead-raft/1"}
	open, err := tls.Dial("tcp", a.address(1), secured)
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	if r := a.run("cluster", "rotate-keys"); r.code != 0 {
		t.Errorf("rotate: %d %q", r.code, r.err)
	}
	if err := open.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if _, err := open.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a connection opened with the old certificate is still open: %v", err)
	}
	if a.accepts(before) == nil {
		t.Error("a certificate from the old CA is accepted")
	}
	if err := a.accepts(read(t, b.credentials().Node())); err != nil {
		t.Errorf("a member is refused with its new certificate: %v", err)
	}
	if bytes.Equal(before, read(t, b.credentials().Node())) || !bytes.Equal(read(t, a.credentials().GossipKey()), read(t, b.credentials().GossipKey())) {
		t.Error("the nodes do not share the same new keys")
	}
	stop()
	stop = b.start() // the new keys were saved to disk
	b.awaitOutput("node-a  member  alive", "status")
	stop()
	removed := read(t, b.credentials().Node())
	for end := time.Now().Add(time.Minute); a.run("node", "remove", "node-b").code != 0; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("node-b has stopped, and cannot be removed")
		}
	}
	if a.accepts(removed) == nil {
		t.Error("the certificate of a removed node is accepted")
	}
	stop = b.start()
	b.awaitOutput("certificate is rejected by node-a", "status")
	b.awaitOutput("`fairlead cluster token create` there", "doctor")
	stop()
	again := newMachine(t)
	if r := again.setUp("node-b", a.joinArgs()...); r.code != 0 {
		t.Fatalf("join again: %d %q", r.code, r.err)
	}
	if err := a.accepts(read(t, again.credentials().Node())); err != nil {
		t.Errorf("a node that was removed and rejoined is refused: %v", err)
	}
	wantRenewed(t, a, aged)
	wantAskedForToken(t, a)
}

// A starting node has only its latest snapshot until it hears from a leader.
func TestNodesReconnectAfterKeyRotationAndFullRestart(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("slow: starts real nodes")
	}
	a, b := newMachine(t), newMachine(t)
	if r := a.setUp("node-a", "init", "edi", "--host", "127.0.0.1", "--profile", "wan"); r.code != 0 {
		t.Fatalf("init: %d %q", r.code, r.err)
	}
	stopA := a.start()
	a.awaitOutput("node-a", "status")
	if r := b.setUp("node-b", a.joinArgs()...); r.code != 0 {
		t.Fatalf("join: %d %q", r.code, r.err)
	}
	stopB := b.start()
	a.awaitOutput("node-b can decrypt the cluster's secrets", "events")
	b.awaitOutput("node-a", "node", "list")
	passphrase := filepath.Join(t.TempDir(), "pass")
	write(t, passphrase, "correct horse battery staple")
	rotate := func() {
		t.Helper()
		if r := a.run("cluster", "rotate-keys"); r.code != 0 {
			t.Fatalf("rotate: %d %q", r.code, r.err)
		}
	}
	rotate() // from now on the keys come from the ledger
	if r := b.run("backup", filepath.Join(b.dir, "backup"), "--passphrase-file", passphrase); r.code != 0 {
		t.Fatalf("make a snapshot: %d %q", r.code, r.err)
	}
	rotate()
	stopB()
	stopA()
	b.start() // alone, with its snapshot
	wantSame := read(t, b.credentials().Node())
	b.awaitOutput("NO QUORUM", "status")
	a.start()
	a.awaitOutput("node-b  member  alive", "status")
	if !bytes.Equal(wantSame, read(t, b.credentials().Node())) {
		t.Error("the node issued itself a new certificate")
	}
}

// wantRenewed waits until the node presents a certificate other than aged.
func wantRenewed(t *testing.T, m *machine, aged []byte) {
	t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		conn, err := tls.Dial("tcp", m.address(1), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{transport.JoinProtocol}})
		if err == nil {
			shown := conn.ConnectionState().PeerCertificates[0]
			conn.Close()
			if !bytes.Equal(shown.Raw, authority.Certificates(aged)[0].Raw) {
				return
			}
		}
		if time.Now().After(end) {
			t.Fatalf("the node still shows its old certificate: %v", err)
		}
	}
}

func wantAskedForToken(t *testing.T, m *machine) {
	t.Helper()
	r, err := http.Get("http://" + m.address(2) + "/v1/status")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if body, _ := io.ReadAll(r.Body); r.StatusCode != http.StatusUnauthorized {
		t.Errorf("without a token the loopback port answers %d %s", r.StatusCode, body)
	}
}

func TestJoinRejectsBadTokens(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("slow: starts real nodes")
	}
	a, stranger := newMachine(t), newMachine(t)
	for _, m := range []*machine{a, stranger} {
		if r := m.setUp("node-a", "init", "edi", "--host", "127.0.0.1", "--profile", "wan"); r.code != 0 {
			t.Fatalf("init: %d %q", r.code, r.err)
		}
		m.start()
		m.awaitOutput("node-a", "status")
	}
	if r := stranger.setUp("node-a", a.joinArgs()...); r.code != 2 || !strings.Contains(r.err, "move the raft and tls directories away only if") {
		t.Errorf("member of another cluster: %d %q", r.code, r.err)
	}
	b, nobody := newMachine(t), refusingAddress(t)
	expired, foreign := a.joinArgs("--valid-for", "1s"), stranger.joinArgs()
	for end := time.Now().Add(time.Second); !time.Now().After(end); { // tokens expire by the wall clock
		time.Sleep(10 * time.Millisecond)
	}
	console := httptest.NewServer(http.NotFoundHandler())
	defer console.Close()
	for what, tt := range map[string]struct {
		address, token, want string
		code                 int
	}{
		"expired":     {expired[1], expired[2], "has expired", 1},
		"foreign":     {expired[1], foreign[2], "does not belong to the cluster that issued the token", 1},
		"cut off":     {expired[1], expired[2][:len(expired[2])-3], "copy all of it", 2},
		"not a token": {expired[1], "hunter2", "not a join token", 2},
		"console":     {console.Listener.Addr().String(), expired[2], "is not a node's cluster port", 1},
		"unreachable": {nobody, expired[2], "connect to " + nobody, 1},
	} {
		r := b.setUp("node-b", "join", tt.address, tt.token)
		if r.code != tt.code || !strings.Contains(r.err, tt.want) || strings.Contains(r.err, "hunter2") {
			t.Errorf("%s: %d %q, want %d and %q", what, r.code, r.err, tt.code, tt.want)
		}
	}
	if _, err := os.Stat(b.file()); err == nil {
		t.Error("a node file was written although the join failed")
	}
}

// Certificate problems that would cost the quorum are reported before the node starts, with
// their position in the node file.
func TestValidateReadsCertificates(t *testing.T) {
	m := newMachine(t)
	if r := m.setUp("node-a", "init", "edi", "--host", "127.0.0.1"); r.code != 0 {
		t.Fatalf("init: %d %q", r.code, r.err)
	}
	founding, err := m.credentials().Founding()
	if err != nil {
		t.Fatal(err)
	}
	ca, err := authority.Parse(founding)
	if err != nil {
		t.Fatal(err)
	}
	other, err := authority.New("other", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	elsewhere, err := ca.Issue("node-a", []string{"10.0.0.1"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	text := read(t, m.file())
	away := filepath.Join(m.dir, "away.yaml")
	if err := os.WriteFile(away, bytes.ReplaceAll(text, []byte("127.0.0.1:"), []byte("10.0.0.2:")), 0o600); err != nil {
		t.Fatal(err)
	}
	for what, tt := range map[string]struct {
		file        string
		certificate []byte
		code        int
		want        string
	}{
		"good":     {m.file(), issue(t, ca, "node-a", time.Now()), 0, "ok (node)"},
		"address":  {away, elsewhere, 0, "ok (node)"},
		"foreign":  {m.file(), issue(t, other, "node-a", time.Now()), 2, "unknown authority"},
		"expired":  {m.file(), issue(t, ca, "node-a", time.Now().AddDate(-1, 0, 0)), 2, "expired"},
		"expiring": {m.file(), issue(t, ca, "node-a", time.Now().AddDate(0, 0, -80)), 0, "expires soon"},
		"empty":    {m.file(), []byte("x"), 2, "tls.cert"},
	} {
		if err := os.WriteFile(m.credentials().Node(), tt.certificate, 0o600); err != nil {
			t.Fatal(err)
		}
		if r := fairlead(t, "validate", tt.file); r.code != tt.code || !strings.Contains(r.out, tt.want) {
			t.Errorf("%s: %d %q %q, want %d and %q", what, r.code, r.out, r.err, tt.code, tt.want)
		}
	}
	if err := os.RemoveAll(filepath.Join(m.dir, "data")); err != nil {
		t.Fatal(err)
	}
	if r := fairlead(t, "validate", m.file()); r.code != 0 || !strings.Contains(r.out, "cannot read the certificates") {
		t.Errorf("on another machine: %d %q", r.code, r.out)
	}
}
