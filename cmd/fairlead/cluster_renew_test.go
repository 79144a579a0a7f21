package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node"
)

// found sets up node-a of a new cluster, and returns its CA.
func (m *machine) found() *authority.Authority {
	m.t.Helper()
	if testing.Short() {
		m.t.Skip("slow: starts real nodes")
	}
	if r := m.setUp("node-a", "init", "edi", "--host", "127.0.0.1", "--profile", "wan"); r.code != 0 {
		m.t.Fatalf("init: %d %q", r.code, r.err)
	}
	founding, err := m.credentials().Founding()
	if err != nil {
		m.t.Fatal(err)
	}
	ca, err := authority.Parse(founding)
	if err != nil {
		m.t.Fatal(err)
	}
	return ca
}

// joinAndStart adds this machine to the cluster of another one.
func (m *machine) joinAndStart(node string, member *machine, flags ...string) {
	m.t.Helper()
	member.awaitOutput("cluster join", "cluster", "token")
	if r := m.setUp(node, append(member.joinArgs(), flags...)...); r.code != 0 {
		m.t.Fatalf("join: %d %q", r.code, r.err)
	}
	m.start()
	m.awaitOutput("cluster join", "cluster", "token") // it has a quorum, and can use the CA
}

// stopAndExpire stops the node, and gives it the certificate that it would have 100 days later.
func (m *machine) stopAndExpire(node string, ca *authority.Authority) {
	m.t.Helper()
	m.stop()
	write(m.t, m.credentials().Node(), string(issue(m.t, ca, node, time.Now().AddDate(0, 0, -100))))
}

// awaitRenewal repeats `cluster join` until the cluster has noticed that the node is stopped.
func (m *machine) awaitRenewal(member *machine) {
	m.t.Helper()
	args := append([]string{"cluster"}, member.joinArgs()...)
	await.Until(m.t, "the certificate is renewed", func() bool {
		return strings.Contains(fairlead(m.t, append(args, "-c", m.file())...).out, "Renewed the expired certificate")
	})
}

func TestTokenRenewsExpiredCertificateInPlace(t *testing.T) {
	t.Parallel()
	a, w := newMachine(t), newMachine(t)
	ca := a.found()
	a.start()
	w.joinAndStart("node-w", a, "--witness")
	w.stopAndExpire("node-w", ca)
	nodeFile := append(read(t, w.file()), "# edited\n"...)
	write(t, w.file(), string(nodeFile))

	w.start()
	w.awaitOutput("the certificate of this node expired on", "status")
	if r := w.setUp("node-w", a.joinArgs()...); r.code == 0 || !strings.Contains(r.err, "stop the node") {
		t.Errorf("while the node is running: %d %q", r.code, r.err)
	}
	w.stop()
	stranger := newMachine(t)
	foreign := authority.NewToken(stranger.found().Pin()).String()
	if r := w.setUp("node-w", "join", a.address(1), foreign); r.code != 2 || !strings.Contains(r.err, "another CA") {
		t.Errorf("with another cluster's token: %d %q", r.code, r.err)
	}
	w.awaitRenewal(a)
	if !bytes.Equal(read(t, w.file()), nodeFile) || !hasLedger(filepath.Join(w.dir, "data")) {
		t.Error("the renewal changed the node file or the ledger")
	}
	w.start()
	w.awaitOutput("cluster join", "cluster", "token")
}

// The cluster is too young to have a snapshot, so a running node could not read the CA.
func TestMembersRenewAfterWholeClusterExpired(t *testing.T) {
	t.Parallel()
	a, b := newMachine(t), newMachine(t)
	ca := a.found()
	a.start()
	b.joinAndStart("node-b", a)
	b.stopAndExpire("node-b", ca)
	a.stopAndExpire("node-a", ca)
	a.start()
	b.start()
	b.awaitOutput("cluster join", "cluster", "token")

	b.stopAndExpire("node-b", ca)
	a.awaitOutput("removed", "node", "remove", "node-b")
	if a.accepts(issue(t, ca, "node-b", time.Now().Add(time.Minute))) == nil {
		t.Error("a removed member is accepted after renewing its own certificate")
	}
}

func TestSecretRenewsExpiredCertificateInPlace(t *testing.T) {
	t.Parallel()
	a, w := newMachine(t), newMachine(t)
	ca := a.found()
	for keys, m := range map[string]*machine{"name: node-a": a, "name: node-w, role: witness": w} {
		write(t, m.file(), fmt.Sprintf(`
node: {%s, data_dir: data}
listen: {gossip: %q, cluster: %q, http: %q, socket: data/fairlead.sock}
cluster: {name: edi, profile: wan, secret: 9f86d081884c7d659a2feaa0c55ad015, founders: [%q, %q]}`,
			keys, m.address(0), m.address(1), m.address(2), a.address(1), w.address(1)))
	}
	a.start()
	w.start()
	w.awaitOutput("cluster join", "cluster", "token")
	w.stopAndExpire("node-w", ca)
	w.start()
	w.awaitOutput("cluster join", "cluster", "token")

	w.stopAndExpire("node-w", ca)
	a.awaitOutput("removed", "node", "remove", "node-w")
	w.awaitWaiting("node node-w was removed")
}

// logWatcher calls found when a log line contains text.
type logWatcher struct {
	text  string
	found func()
}

func (w logWatcher) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(w.text)) {
		w.found()
	}
	return len(line), nil
}

// awaitWaiting starts the node, which must wait for the given reason instead of joining.
func (m *machine) awaitWaiting(reason string) {
	m.t.Helper()
	file, err := config.LoadNode(m.file())
	if err != nil {
		m.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(m.t.Context(), time.Minute)
	defer cancel()
	n, err := node.New(node.Config{File: file, Log: slog.New(slog.NewTextHandler(logWatcher{reason, cancel}, nil))})
	if err != nil {
		m.t.Fatal(err)
	}
	if err := n.Start(ctx); !errors.Is(err, context.Canceled) {
		m.t.Errorf("got %v, want the node to wait because %s", errors.Join(err, n.Stop(ctx)), reason)
	}
}

func TestClusterReturnsAfterItsCAExpired(t *testing.T) {
	t.Parallel()
	a, b := newMachine(t), newMachine(t)
	a.found()
	const tenYears, left = 3650 * 24 * time.Hour, 40 * time.Second
	ca, err := authority.New("edi", time.Now().Add(left-tenYears))
	if err != nil {
		t.Fatal(err)
	}
	founding, err := ca.Encode()
	if err == nil {
		err = a.credentials().Write(authority.Credentials{CA: ca.PEM(), Node: issue(t, ca, "node-a", time.Now()), Founding: founding})
	}
	if err != nil {
		t.Fatal(err)
	}
	a.start()
	b.joinAndStart("node-b", a)
	a.awaitOutput("fairlead_", "token", "create", "grafana")
	a.awaitOutput("the cluster's CA expired on", "status")
	b.awaitOutput("`fairlead cluster recover`", "status")

	b.stop()
	a.stop()
	if r := fairlead(t, "cluster", "recover", "-c", a.file(), "--confirm", "edi"); r.code != 0 {
		t.Fatalf("recover: %d %q", r.code, r.err)
	}
	a.start()
	a.awaitOutput("without listen.http_cert:  grafana", "cluster", "rotate-keys")
	if err := os.RemoveAll(filepath.Join(b.dir, "data", "raft")); err != nil {
		t.Fatal(err)
	}
	b.awaitRenewal(a)
	b.start()
	b.awaitOutput("grafana", "token", "list")
}
