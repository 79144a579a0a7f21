package listener

import (
	"bytes"
	"context"
	"crypto/x509"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
)

// curl uploads in chunks after 100 Continue, with a client certificate and a password. It then
// repeats the request by itself because of Retry-After.
func TestCurl(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil || testing.Short() || runtime.GOOS == "windows" {
		t.Skip("needs curl with PEM support, and a second")
	}
	t.Parallel()
	ca, dir, content := certificate(t, nil, nil), t.TempDir(), bytes.Repeat([]byte("\x00\r\n\xff"), 100<<10)
	check(t, certificate(t, ca, func(c *x509.Certificate) { c.Subject.CommonName = "acme" }).Write(filepath.Join(dir, "client.crt"), filepath.Join(dir, "client.key")))
	check(t, os.WriteFile(filepath.Join(dir, "ca.crt"), ca.PEM(), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "body"), content, 0o600))
	r := start(t, tree{"tls": tlsProperty(t, ca), "client_ca": string(ca.PEM()), "auth": "basic", "callers": []tree{{"name": "acme", "password": "secret"}}})

	var out bytes.Buffer
	ctx, cancel := context.WithTimeout(t.Context(), await.Limit)
	t.Cleanup(cancel)
	curl := exec.CommandContext(ctx, "curl", "-q", "--noproxy", "*", "--silent", "--show-error", "--include", "--retry", "1",
		"--cacert", "ca.crt", "--cert", "client.crt", "--key", "client.key", "--user", "acme:secret", "--data-binary", "@body", "--expect100-timeout", "60",
		"-H", "Transfer-Encoding: chunked", "-H", "Expect: 100-continue", "-H", "Idempotency-Key: 7", "https://"+r.address+"/in")
	curl.Dir, curl.Stdout, curl.Stderr = dir, &out, &out
	check(t, curl.Start())
	first := r.NextRequest("in")
	r.Answer(first, sdk.Answer{Outcome: sdk.Unavailable})
	second, part := r.accept("in")
	check(t, curl.Wait())
	if second.Key != first.Key || second.Fingerprint != first.Fingerprint || !bytes.Equal(part.Content, content) {
		t.Errorf("got %+v, then %+v with %d bytes; want the same complete request", first, second, len(part.Content))
	}
	for _, want := range []string{"100 Continue", "503 Service", "202 Accepted", "Fairlead-Message-Id: m1"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("curl did not report %q:\n%s", want, &out)
		}
	}
}
