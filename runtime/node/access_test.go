package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// guarded is a node that serves https and requires a token or a certificate.
type guarded struct {
	t      *testing.T
	dir    string
	file   *config.Node
	socket *api.Client
}

func startGuarded(t *testing.T) *guarded {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: starts real nodes")
	}
	dir, err := os.MkdirTemp("", "fl") // short enough for a socket's path
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	port, release, err := freeport.Take(3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	a, err := authority.New("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	node, err := a.Issue("node-a", []string{"127.0.0.1"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	founding, err := a.Encode()
	if err != nil {
		t.Fatal(err)
	}
	files := authority.FilesIn(dir)
	if err := files.Write(authority.Credentials{CA: a.PEM(), Node: node, Founding: founding, GossipKey: []byte("0123456789abcdef0123456789abcdef")}); err != nil {
		t.Fatal(err)
	}
	g := &guarded{t: t, dir: dir}
	if g.file, err = config.ParseNode("node.yaml", fmt.Appendf(nil, `
node: {name: node-a, data_dir: %q, adapter_dirs: [%q]}
listen: {gossip: "127.0.0.1:%d", cluster: "127.0.0.1:%d", http: "127.0.0.1:%d", http_access: token, http_tls: true, socket: %q}
cluster: {name: test, profile: wan, gossip_key: "${file:%s}"}
tls: {ca: %q, cert: %q, key: %q}
`, dir, dir, port, port+1, port+2, filepath.Join(dir, "s"), files.GossipKey(), files.CA(), files.Node(), files.Node())); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(startNode(context.WithoutCancel(t.Context()), t, g.file))
	if g.socket, err = api.Dial("unix:" + g.file.Listen.Socket); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.socket.Close)
	return g
}

// certificate issues a client certificate and returns its file.
func (g *guarded) certificate(name string, r api.TokenRequest) string {
	g.t.Helper()
	key, request, err := authority.NewClientRequest(name)
	if err != nil {
		g.t.Fatal(err)
	}
	r.CertificateRequest = string(request)
	made, err := g.socket.MakeToken(g.t.Context(), name, r)
	if err != nil {
		g.t.Fatal(err)
	}
	return g.write(name, made.PEM+string(key))
}

func (g *guarded) write(name, pem string) string {
	g.t.Helper()
	path := filepath.Join(g.dir, name+".pem")
	if err := os.WriteFile(path, []byte(pem), 0o600); err != nil {
		g.t.Fatal(err)
	}
	return path
}

// with returns an https client that presents the certificate.
func (g *guarded) with(cert string) *api.Client {
	g.t.Helper()
	c, err := api.Dial("https://" + g.file.Listen.HTTP)
	if err != nil {
		g.t.Fatal(err)
	}
	g.t.Cleanup(c.Close)
	if err := c.Identify(cert, cert); err != nil {
		g.t.Fatal(err)
	}
	return c
}

func refusedWith(err error, text string) bool {
	var p *api.Problem
	return errors.As(err, &p) && p.Type == api.TypeRefused && strings.Contains(p.Detail, text)
}

func TestClientCertificateAccess(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	ctx := t.Context()
	year := int64(24 * time.Hour / time.Millisecond)
	admin := g.with(g.certificate("anna", api.TokenRequest{Role: api.RoleAdmin, ValidForMS: year}))
	if _, err := admin.Deploy(ctx, api.DeployRequest{Source: "hosts: {intake: {clustered: true, group: edi}, mail: {clustered: true, group: edi}, bank: {clustered: true}}"}); err != nil {
		t.Fatal(err)
	}
	events, err := admin.Events(ctx, 0)
	if err != nil || !slices.ContainsFunc(events, func(e api.Event) bool { return e.Kind == "deployed" && e.By == "certificate anna on node-a" }) {
		t.Errorf("nothing was deployed: %v, %v", events, err)
	}
	night := g.with(g.certificate("night", api.TokenRequest{Role: api.RoleOperator, Hosts: []string{"intake"}, Groups: []string{"bank"}, ValidForMS: year}))
	for host, order := range map[string]string{"intake": api.HostStop, "bank": api.HostReset} {
		if _, err := night.SetHost(ctx, host, order); err != nil {
			t.Errorf("%s %s: %v", order, host, err)
		}
	}
	for host, order := range map[string]string{"mail": api.HostStop, "intake": api.HostReset} { // a reset applies to the whole group
		if _, err := night.SetHost(ctx, host, order); !refusedWith(err, "has no access to the host mail") {
			t.Errorf("%s %s: %v", order, host, err)
		}
	}

	// Revocation also applies to a connection that is already open.
	if err := admin.RemoveToken(ctx, "night"); err != nil {
		t.Fatal(err)
	}
	if _, err := night.Status(ctx); !refusedWith(err, `certificate of "night"`) {
		t.Errorf("revoked: %v", err)
	}
	short := g.with(g.certificate("visitor", api.TokenRequest{Role: api.RoleViewer, ValidForMS: 1}))
	until(t, "the certificate has expired", func() bool {
		_, err := short.Status(ctx)
		return refusedWith(err, "expired or revoked")
	})
	// A foreign certificate has the same names, but a key that the cluster has never seen.
	key, request, err := authority.NewClientRequest("anna")
	if err != nil {
		t.Fatal(err)
	}
	forged, err := authority.Client{Cluster: "test", Name: "anna", From: time.Now(), Until: time.Now().Add(time.Hour)}.Issue(request)
	if err != nil {
		t.Fatal(err)
	}
	ca, err := os.ReadFile(g.file.TLS.CA)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := g.with(g.write("forged", string(authority.EncodeCertificate(forged))+string(ca)+string(key))).Status(ctx); !refusedWith(err, `certificate of "anna"`) {
		t.Errorf("foreign: %v", err)
	}
	// Node certificates do not work at the API, and client certificates do not work at the
	// cluster port.
	if _, err := g.with(g.file.TLS.Cert).Status(ctx); err == nil || errors.Is(err, api.ErrUnreachable) {
		t.Errorf("the certificate of a node: %v", err)
	}
	if err := g.callAsNode(filepath.Join(g.dir, "anna.pem"), time.Minute); err == nil {
		t.Error("the cluster port accepts a client certificate")
	}
	if err := g.callAsNode(g.file.TLS.Cert, time.Second); err != nil {
		t.Errorf("the cluster port refuses a node: %v", err)
	}

	// Client certificates stay valid after a CA rotation, once the client trusts the new CA.
	if err := admin.RotateCredentials(ctx); err != nil {
		t.Fatal(err)
	}
	again := g.with(filepath.Join(g.dir, "anna.pem"))
	if err := again.Trust(g.file.TLS.CA); err != nil {
		t.Fatal(err)
	}
	events, err = again.Events(ctx, 0)
	if err != nil || !slices.ContainsFunc(events, func(e api.Event) bool {
		return e.Kind == "secret-set" && strings.HasPrefix(e.Text, ".authority") && e.By == "certificate anna on node-a"
	}) {
		t.Errorf("after the CA rotation: %v, %v", events, err)
	}
}

// callAsNode opens a connection to the cluster port, where the client has to send first.
// It returns nil unless the node closes the connection within the given time.
func (g *guarded) callAsNode(cert string, within time.Duration) error {
	pair, err := tls.LoadX509KeyPair(cert, cert)
	if err != nil {
		return err
	}
	conn, err := tls.Dial("tcp", g.file.Listen.Cluster, &tls.Config{
		InsecureSkipVerify: true, NextProtos: []string{"fairlead-raft/1"},
		// Send the certificate regardless of the issuers that the server asks for.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil },
	})
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetReadDeadline(time.Now().Add(within)); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	var slow net.Error
	if errors.As(err, &slow) && slow.Timeout() {
		return nil
	}
	return err
}
