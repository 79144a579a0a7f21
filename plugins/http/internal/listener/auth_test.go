package listener

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

func sign(algorithm func() hash.Hash, key, text string) []byte {
	mac := hmac.New(algorithm, []byte(key))
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

func encode[T string | []byte](b T) string { return base64.StdEncoding.EncodeToString([]byte(b)) }

func (r *rig) wantCaller(request adaptertest.Request, want string) {
	r.t.Helper()
	if got := request.Context["http.caller"]; got != want {
		r.t.Errorf("the caller is %q, want %q", got, want)
	}
}

func TestBasicAndBearer(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.run(r.endpoint("basic", tree{"auth": "basic", "callers": []tree{{"name": "a", "password": "p:1"}, {"name": "b", "user": "bé", "password": "p2"}}}),
		r.endpoint("bearer", tree{"auth": "bearer", "callers": []tree{{"name": "c", "token": "t1"}}}))
	for _, path := range []string{"/basic", "/bearer"} {
		for _, wrong := range []string{"", "Basic", "Basic " + encode("a:p2"), "Basic " + encode("b:p2"), "Basic " + encode(":"), "Basic t1", "Bearer", "Bearer t", "Bearer t11", "Bearer a:p:1"} {
			if got := r.want(<-r.post(path, "wrong", "Authorization", wrong), 401, "invalid_credentials"); !strings.HasPrefix(strings.ToLower(got.header.Get("WWW-Authenticate")), path[1:]) {
				t.Errorf("got headers %v, want a challenge", got.header)
			}
		}
	}
	r.want(r.dial("POST /basic HTTP/1.1\nHost: x\nExpect: 100-continue\nContent-Length: 9\n\n").result(), 401, "invalid_credentials")
	r.wantCaller(r.deliver("basic", "/basic", "", "Authorization", "Basic "+encode("a:p:1")), "a")
	r.wantCaller(r.deliver("basic", "/basic", "", "Authorization", "basic "+encode("bé:p2")), "b")
	r.wantCaller(r.deliver("bearer", "/bearer", "", "Authorization", "bearer t1"), "c")
}

func TestStandardWebhooks(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"auth": "standard_webhooks", "callers": []tree{{"name": "a", "secret": "whsec_" + encode("key a")}, {"name": "b", "secret": encode("key b")}}})
	const body = "{ \"a\": 1 }\r\n"
	headers := func(key, id string, age time.Duration) []string {
		at := fmt.Sprint(time.Now().Add(-age).Unix())
		return []string{"Webhook-Id", id, "Webhook-Timestamp", at, "Webhook-Signature", "v1a,AAAA v1,AAAA v1," + encode(sign(sha256.New, key, "id1."+at+"."+body))}
	}
	r.want(<-r.post("/in", body), 401, "invalid_signature")
	r.want(<-r.post("/in", strings.TrimSpace(body), headers("key a", "id1", 0)...), 401, "invalid_signature")
	r.want(<-r.post("/in", body, headers("key c", "id1", 0)...), 401, "invalid_signature")
	r.want(<-r.post("/in", body, headers("key a", "id2", 0)...), 401, "invalid_signature")
	r.want(<-r.post("/in", body, headers("key a", "id1", 10*time.Minute)...), 401, "invalid_timestamp")
	r.want(<-r.post("/in", body, headers("key a", "id1", -10*time.Minute)...), 401, "invalid_timestamp")
	first, retry := r.deliver("in", "/in", body, headers("key b", "id1", time.Minute)...), r.deliver("in", "/in", body, headers("key b", "id1", 0)...)
	r.wantCaller(first, "b")
	if first.Key != retry.Key || first.Fingerprint != retry.Fingerprint || first.Context["http.header.webhook-signature"] != "" {
		t.Errorf("got %+v and %+v, want one key from webhook-id, and no signature", first, retry)
	}
}

func TestHMAC(t *testing.T) {
	t.Parallel()
	r, callers := newRig(t), []tree{{"name": "a", "secret": "key"}}
	r.run(r.endpoint("github", tree{"auth": "hmac", "callers": callers}),
		r.endpoint("other", tree{"auth": "hmac", "callers": callers, "signature": tree{"header": "X-Proof", "algorithm": "sha512", "encoding": "base64"}}))
	large := strings.Repeat("x", 2*maxInMemory)
	valid := "sha256=" + hex.EncodeToString(sign(sha256.New, "key", large))
	for _, wrong := range []string{"", "sha256=", valid, valid[:9], "sha256=zz"} {
		r.want(<-r.post("/github", "", "X-Hub-Signature-256", wrong), 401, "invalid_signature")
	}
	r.wantCaller(r.deliver("github", "/github", large, "X-Hub-Signature-256", valid), "a")
	if got := r.deliver("other", "/other", "body", "X-Proof", encode(sign(sha512.New, "key", "body"))); got.Context["http.header.x-proof"] != "" {
		t.Errorf("the signature is a property: %v", got.Context)
	}
}

// useTLS makes later requests trust ca and present a certificate, which may be nil.
func (r *rig) useTLS(ca, presented *certificates.Certificate) {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AddCert(ca.Leaf)
	if presented != nil {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &presented.Certificate, nil }
	}
	transport := &http.Transport{TLSClientConfig: config}
	r.t.Cleanup(transport.CloseIdleConnections)
	r.url, r.client = "https://"+r.address, &http.Client{Transport: transport, Timeout: time.Minute}
}

func TestEachLocationVerifiesClientCertificates(t *testing.T) {
	t.Parallel()
	r, ca, otherCA := newRig(t), certificate(t, nil, nil), certificate(t, nil, nil)
	server := tlsProperty(t, certificate(t, ca, nil))
	r.run(r.endpoint("public", tree{"tls": server}), r.endpoint("other", tree{"tls": server, "client_ca": string(otherCA.PEM())}),
		r.endpoint("in", tree{"tls": server, "client_ca": string(ca.PEM()), "auth": "certificate", "callers": []tree{{"name": "acme", "subject": "edi.acme.example"}}}))
	acme := func(c *x509.Certificate) { c.DNSNames = []string{"edi.acme.example"} }
	for _, wrong := range []*certificates.Certificate{
		nil, certificate(t, ca, nil), certificate(t, nil, acme),
		certificate(t, ca, func(c *x509.Certificate) { acme(c); c.NotAfter = time.Now().Add(-time.Minute) }),
		certificate(t, ca, func(c *x509.Certificate) { acme(c); c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }),
	} {
		r.useTLS(ca, wrong)
		r.deliver("public", "/public", "")
		r.want(<-r.post("/in", "wrong"), 403, "invalid_certificate")
	}
	r.useTLS(ca, certificate(t, otherCA, acme))
	r.deliver("other", "/other", "")
	r.want(<-r.post("/in", "trusted only by another location on this connection"), 403, "invalid_certificate")
	r.useTLS(ca, certificate(t, ca, acme))
	r.wantCaller(r.deliver("in", "/in", "right"), "acme")
}

func TestRemovedCertificateIsRefusedOnAnOpenConnection(t *testing.T) {
	t.Parallel()
	r, ca := newRig(t), certificate(t, nil, nil)
	file := filepath.Join(t.TempDir(), "senders.pem")
	check(t, os.WriteFile(file, ca.PEM(), 0o600))
	r.run(r.endpoint("in", tree{"tls": tlsProperty(t, certificate(t, ca, nil)), "client_ca_file": file}))
	r.useTLS(ca, certificate(t, ca, nil))
	r.deliver("in", "/in", "")
	check(t, os.WriteFile(file, certificate(t, nil, nil).PEM(), 0o600))
	time.Sleep(netconf.ClientTrustTime)
	r.want(<-r.post("/in", ""), 403, "invalid_certificate")
}

func TestRenewedCertificateTakesEffectOnASharedPort(t *testing.T) {
	t.Parallel()
	r, renewed := newRig(t), certificate(t, nil, nil)
	expiring := certificate(t, nil, func(c *x509.Certificate) {
		c.NotBefore, c.NotAfter = time.Now().AddDate(-1, 0, 0), time.Now().Add(time.Hour)
	})
	r.run(r.endpoint("old", tree{"tls": tlsProperty(t, expiring)}))
	if got := r.WaitNote("old"); !strings.Contains(got, "renew tls.certificate") {
		t.Errorf("got the notice %q", got)
	}
	check(t, r.Open(r.endpoint("new", tree{"tls": tlsProperty(t, renewed)})))
	r.useTLS(renewed, nil)
	r.deliver("old", "/old", "")
}

func TestInvalidProperties(t *testing.T) {
	for want, change := range map[string]tree{
		"auth: is required":                  {"auth": nil},
		"is not HOST:PORT":                   {"listen": "http://example.com/"},
		`":0" is not`:                        {"listen": ":0"},
		`"in" is not a path`:                 {"path": "in"},
		`"/a/*/b" is not a path`:             {"path": "/a/*/b"},
		"callers: is required":               {"auth": "basic"},
		"callers has no effect":              {"callers": []tree{{"name": "a", "token": "t"}}},
		"caller a needs a token":             {"auth": "bearer", "callers": []tree{{"name": "a", "token": ""}}},
		"password of caller a has no effect": {"auth": "bearer", "callers": []tree{{"name": "a", "token": "t", "password": "p"}}},
		"same token as caller a":             {"auth": "bearer", "callers": []tree{{"name": "a", "token": "t"}, {"name": "b", "token": "t"}}},
		"contain a slash":                    {"auth": "bearer", "callers": []tree{{"name": "a/b", "token": "t"}}},
		"is not base64":                      {"auth": "standard_webhooks", "callers": []tree{{"name": "a", "secret": "whsec_"}}},
		"client_ca: is required":             {"auth": "certificate", "callers": []tree{{"name": "a", "subject": "a"}}},
		"tls: is required":                   {"client_ca": "ca.pem"},
		"not paths":                          {"tls": tree{"certificate": "a.crt", "key": "a.key"}},
		"applies only to auth":               {"signature": tree{"tolerance": "1m"}},
		"holds a credential":                 {"idempotency": tree{"header": "Authorization"}},
		"remember: must be greater":          {"idempotency": tree{"remember": "0s"}},
		"cannot be passed on":                {"reply_headers": []string{"Transfer-Encoding"}},
		"less than max_body_size":            {"max_buffered": 1},
	} {
		properties := tree{"listen": "127.0.0.1:8080", "auth": "none"}
		maps.Copy(properties, change)
		maps.DeleteFunc(properties, func(_ string, v any) bool { return v == nil })
		data, _ := json.Marshal(properties)
		if _, err := sdk.DecodeProperties[Properties](data); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", data, err, want)
		}
	}
}
