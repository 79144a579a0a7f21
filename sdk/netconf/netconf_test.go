package netconf_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

const day = 24 * time.Hour

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newCA(t *testing.T, name string, age, left time.Duration) *certificates.Certificate {
	c, err := certificates.New(nil, func(c *x509.Certificate) {
		c.Subject.CommonName, c.NotBefore, c.NotAfter = name, time.Now().Add(-age), time.Now().Add(left)
	})
	check(t, err)
	return c
}

func trusting(t *testing.T, all ...*certificates.Certificate) (c netconf.Client) {
	var text []byte
	for _, ca := range all {
		text = append(text, ca.PEM()...)
	}
	c.CAFile = filepath.Join(t.TempDir(), "ca.pem")
	check(t, os.WriteFile(c.CAFile, text, 0o600))
	return c
}

func serve(t *testing.T, c *certificates.Certificate, handler http.Handler) string {
	s := httptest.NewUnstartedServer(handler)
	s.TLS = &tls.Config{Certificates: []tls.Certificate{c.Certificate}}
	s.StartTLS()
	t.Cleanup(s.Close)
	return s.URL
}

func TestHTTPClientRereadsTheCAFileAndFollowsNoRedirect(t *testing.T) {
	ca, c := newCA(t, "new", day, day), trusting(t, newCA(t, "old", day, day))
	url := serve(t, ca, http.RedirectHandler("/elsewhere", http.StatusFound))
	client := netconf.NewDialer(t.Context(), c, time.Minute).HTTPClient()
	if _, err := client.Head(url); err == nil || !strings.Contains(err.Error(), "set ca_file") {
		t.Errorf("with the old CA: %v", err)
	}
	check(t, os.WriteFile(c.CAFile, ca.PEM(), 0o600))
	if resp, err := client.Head(url); err != nil || resp.StatusCode != http.StatusFound {
		t.Errorf("with the new CA: %v, %v", resp, err)
	}
}

func TestExpiryWarning(t *testing.T) {
	old := newCA(t, "a", 365*day, 29*day)
	for name, c := range map[string]struct {
		client netconf.Client
		want   string
	}{
		"31 days left":         {trusting(t, newCA(t, "a", 365*day, 31*day)), ""},
		"29 days left":         {trusting(t, old, newCA(t, "b", day, 365*day)), `"CN=a" expires on`},
		"expired":              {trusting(t, newCA(t, "a", 365*day, -day)), "expired on"},
		"beside its renewal":   {trusting(t, old, newCA(t, "a", day, 365*day)), ""},
		"short-lived":          {trusting(t, newCA(t, "a", 4*day, 2*day)), ""},
		"short-lived and late": {trusting(t, newCA(t, "a", 5*day, day)), "renew ca_file"},
		"empty file":           {trusting(t), "restore the file"},
	} {
		if got := c.client.ExpiryWarning(time.Now()); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestLargeBundleWarnsOnlyAboutTheCAInUse(t *testing.T) {
	var all []*certificates.Certificate
	for i := range 12 {
		all = append(all, newCA(t, fmt.Sprint(i), 365*day, day))
	}
	c := trusting(t, all...)
	if got := c.ExpiryWarning(time.Now()); got != "" {
		t.Errorf("before any connection: %s", got)
	}
	_, err := netconf.NewDialer(t.Context(), c, time.Minute).HTTPClient().Head(serve(t, all[7], http.NotFoundHandler()))
	if got := c.ExpiryWarning(time.Now()); err != nil || !strings.Contains(got, "CN=7") {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestTokenRequestHasParametersAndUsesTheDialer(t *testing.T) {
	ca, proxy := newCA(t, "ca", day, day), adaptertest.NewForward(t, "", "")
	tokens := netconf.Tokens{ClientID: "app", ClientSecret: "CANARY", TokenParameters: map[string]string{"audience": "urn:erp", "pin": "CANARY CANARY2"}}
	tokens.TokenURL = serve(t, ca, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.PostFormValue("audience") == "urn:erp" {
			io.WriteString(w, `{"access_token": "granted"}`)
			return
		}
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintf(w, `{"error": %q}`, r.PostForm.Encode())
	}))
	c := trusting(t, ca)
	c.Proxy.Proxy, c.ServerName = "socks5://"+proxy.Addr, "mail.example"
	tokens.UseDialer(netconf.NewDialer(t.Context(), c, time.Minute))
	if got, err := tokens.AccessToken(t.Context()); got != "granted" || len(proxy.Targets()) != 1 {
		t.Errorf("got %q, %v, through %v", got, err, proxy.Targets())
	}
	tokens.TokenRefused()
	tokens.TokenParameters["audience"] = "other"
	if _, err := tokens.AccessToken(t.Context()); err == nil || !strings.Contains(err.Error(), "audience=other") || !strings.HasSuffix(err.Error(), "pin=***") || strings.Contains(err.Error(), "CANARY") {
		t.Errorf("got %v, want the server's text without credentials", err)
	}
	if tokens.TokenParameters["scope"] = "all"; len(tokens.Problems()) != 1 {
		t.Errorf("scope as a parameter: got %v", tokens.Problems())
	}
}

type idleSink struct{}

func (idleSink) Send(context.Context, *sdk.Message) error { return nil }
func (idleSink) Close() error                             { return nil }

func TestReplacedNetworkIsFencedWhateverTheDialContext(t *testing.T) {
	here, there := net.Pipe()
	defer here.Close()
	go io.Copy(io.Discard, there)
	dialers := make(chan *netconf.Dialer, 1)
	open := func(ctx context.Context, c netconf.Client, _ sdk.Env) (sdk.Sink, error) {
		ctx = netconf.WithDial(ctx, func(context.Context, string, string) (net.Conn, error) { return here, nil })
		dialers <- netconf.NewDialer(ctx, c, time.Minute)
		return idleSink{}, nil
	}
	h := adaptertest.StartWithoutLease(t, sdk.Adapter{Name: "test", Version: "1.0.0", Summary: "Test.", Send: sdk.Sends(open)}, adaptertest.Endpoint{Name: "out", Properties: struct{}{}})
	conn, err := await.Receive(t, "the dialer", dialers).DialContext(t.Context(), "pipe", "server")
	check(t, err)
	h.Lease(time.Millisecond)
	h.WaitExit()
	if _, err := conn.Write([]byte("late")); err == nil {
		t.Error("a write succeeded after the lease had expired")
	}
}
