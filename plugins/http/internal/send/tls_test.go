package send

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// newCertificate returns a self-signed certificate and its files.
func newCertificate(t *testing.T) (c *certificates.Certificate, certFile, keyFile string) {
	t.Helper()
	certFile, keyFile = filepath.Join(t.TempDir(), "cert.pem"), filepath.Join(t.TempDir(), "key.pem")
	c, err := certificates.New(nil, nil)
	if err == nil {
		err = c.Write(certFile, keyFile)
	}
	if err != nil {
		t.Fatal(err)
	}
	return c, certFile, keyFile
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// mutual returns the properties to trust a certificate and to present it.
func mutual(t *testing.T, certFile, keyFile string) []any {
	return []any{"ca_file", certFile, "client_certificate", readFile(t, certFile), "client_key", readFile(t, keyFile)}
}

func serveMutualTLS(t *testing.T, c *certificates.Certificate, version uint16) *server {
	server := newServer(t, nil)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{c.Certificate}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool(), MaxVersion: version}
	server.TLS.ClientCAs.AddCert(c.Leaf)
	server.StartTLS()
	return server
}

// With TLS 1.3, the refusal arrives after the request was written.
func TestRefusedCertificateIsNotInDoubt(t *testing.T) {
	t.Parallel()
	c, certFile, keyFile := newCertificate(t)
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		server := serveMutualTLS(t, c, version)
		expect(t, newSink(t, server.URL), message("x"), pause, "set ca_file")
		expect(t, newSink(t, server.URL, "ca_file", certFile, "server_name", "other.example"), message("x"), pause, "server_name")
		for _, size := range []int{1, 4 << 20} {
			expect(t, newSink(t, server.URL, "ca_file", certFile), message(strings.Repeat("x", size)), pause, "check client_certificate")
		}
		expect(t, newSink(t, server.URL, mutual(t, certFile, keyFile)...), message("x"), delivered)
		server.wantRequests(t, 1)
	}
}

func TestExamineSendsNoRequest(t *testing.T) {
	t.Parallel()
	c, certFile, keyFile := newCertificate(t)
	server := serveMutualTLS(t, c, tls.VersionTLS12)
	for want, pairs := range map[string][]any{"valid until": mutual(t, certFile, keyFile), "check client_certificate": {"ca_file", certFile}} {
		got := fmt.Sprint(adaptertest.Examine(t, adapter(), false, settings(server.URL+"/CANARY", pairs...)))
		if !strings.Contains(got, want) || strings.Contains(got, "CANARY") {
			t.Errorf("got %s, want %q", got, want)
		}
	}
	server.wantRequests(t, 0)
}

// Like IIS, this server asks for a certificate only after it has read the request.
func TestClientCertificateByRenegotiation(t *testing.T) {
	if _, err := exec.LookPath("openssl"); err != nil || testing.Short() {
		t.Skip("needs openssl")
	}
	t.Parallel()
	_, certFile, keyFile := newCertificate(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "openssl", "s_server", "-accept", "127.0.0.1:0", "-tls1_2", "-state", "-cert", certFile, "-key", keyFile, "-CAfile", certFile)
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	lines := bufio.NewScanner(out)
	after := func(text string) string {
		for lines.Scan() {
			if _, rest, found := strings.Cut(lines.Text(), text); found {
				return rest
			}
		}
		t.Fatalf("openssl did not print %q", text)
		return ""
	}
	s, sent := newSink(t, "https://"+after("ACCEPT "), mutual(t, certFile, keyFile)...), make(chan error, 1)
	go func() { sent <- s.Send(ctx, message("order\n")) }()
	after("order")
	fmt.Fprintln(in, "R")
	after("read certificate verify")
	after("write finished")
	fmt.Fprint(in, "HTTP/1.1 204 No Content\r\n\r\n")
	if err := <-sent; err != nil {
		t.Error(err)
	}
}
