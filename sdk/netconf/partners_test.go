package netconf_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/partnercerts"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

func issue(t *testing.T, ca *certificates.Certificate, age, left time.Duration) *certificates.Certificate {
	c, err := certificates.New(ca, func(c *x509.Certificate) {
		c.NotBefore = time.Now().Add(-age)
		c.NotAfter = time.Now().Add(left)
	})
	check(t, err)
	return c
}

func TestServerCertificateIsAnnouncedUntilItIsRenewed(t *testing.T) {
	ca := newCA(t, "ca", day, 3000*day)
	endpoint := partnercerts.WithTracker(t.Context())
	for _, c := range []struct {
		name             string
		age, left, later time.Duration
		warns            bool
	}{
		{"two days left", 363 * day, 2 * day, 0, true},
		{"renewed", day, 365 * day, 0, false},
		{"at its automatic renewal", 61 * day, 29 * day, 0, false},
		{"automatic renewal has failed", 80 * day, 10 * day, 0, true},
		{"short-lived, and renewed late", 6 * day, time.Hour, 0, false},
		{"not seen since it was new", day, 89 * day, 88 * day, false},
		{"expired", 363 * day, 2 * day, 3 * day, true},
		{"expired, and no longer in use", 363 * day, 2 * day, 33 * day, false},
	} {
		url := serve(t, issue(t, ca, c.age, c.left), http.NotFoundHandler())
		_, err := netconf.NewDialer(endpoint, trusting(t, ca), time.Minute).HTTPClient().Head(url)
		check(t, err)
		got := partnercerts.From(endpoint).Warning(time.Now().Add(c.later))
		if strings.Contains(got, "of server 127.0.0.1 expire") != c.warns {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}

func TestOnlyTrustedClientsAreAnnounced(t *testing.T) {
	ca := newCA(t, "ca", day, 3000*day)
	keyFile := filepath.Join(t.TempDir(), "key")
	check(t, ca.Write(keyFile+".crt", keyFile))
	key, err := os.ReadFile(keyFile)
	check(t, err)
	endpoint := partnercerts.WithTracker(t.Context())
	pair := &netconf.KeyPair{Certificate: string(ca.PEM()), Key: sdk.Secret(key)}
	server, err := netconf.OpenServer(endpoint, netconf.ServerTLS{TLS: pair, ClientCA: string(ca.PEM())})
	check(t, err)
	warning := func() string { return partnercerts.From(endpoint).Warning(time.Now()) }

	if err := server.VerifyClient(newCA(t, "stranger", 363*day, day).Leaf, nil); err == nil || warning() != "" {
		t.Errorf("a stranger: got %v, %q", err, warning())
	}

	listener := httptest.NewUnstartedServer(http.NotFoundHandler())
	listener.TLS = server.Config()
	listener.StartTLS()
	defer listener.Close()
	cfg, err := trusting(t, ca).TLSConfig("localhost")
	check(t, err)
	cfg.Certificates = []tls.Certificate{issue(t, ca, 363*day, day).Certificate}
	_, err = (&http.Client{Transport: &http.Transport{TLSClientConfig: cfg}}).Head(listener.URL)
	if err != nil || !strings.Contains(warning(), `of client "localhost" expires on`) {
		t.Errorf("an expiring client: got %v, %q", err, warning())
	}

	if err := server.VerifyClient(issue(t, ca, day, 365*day).Leaf, nil); err != nil || warning() != "" {
		t.Errorf("after its renewal: got %v, %q", err, warning())
	}
}

func TestRenewalClearsTheWarningOfAnIdleEndpoint(t *testing.T) {
	ca := newCA(t, "ca", day, 3000*day)
	connect := func(endpoint context.Context, c *certificates.Certificate) context.Context {
		_, err := netconf.NewDialer(endpoint, trusting(t, ca), time.Minute).HTTPClient().Head(serve(t, c, http.NotFoundHandler()))
		check(t, err)
		return endpoint
	}
	open := func(c *certificates.Certificate) context.Context {
		return connect(partnercerts.WithTracker(t.Context()), c)
	}
	warns := func(endpoint context.Context) bool { return partnercerts.From(endpoint).Warning(time.Now()) != "" }
	old, renewed := issue(t, ca, 363*day, 2*day), issue(t, ca, day, 365*day)
	busy, idle, otherService := open(old), open(old), open(issue(t, ca, 362*day, 3*day))

	open(renewed)
	if !warns(idle) {
		t.Error("another service on the same host has cleared the warning")
	}
	connect(busy, renewed)
	if warns(busy) || warns(idle) || !warns(otherService) {
		t.Errorf("warnings after the renewal: busy %t, idle %t, other service %t", warns(busy), warns(idle), warns(otherService))
	}
}
