package netconf

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxBundleBytes limits a CA file. A bundle of all public CAs has about 250 KiB.
const maxBundleBytes = 16 << 20

// bundle is a set of trusted CA certificates.
type bundle struct {
	text         []byte
	certificates []*x509.Certificate
	pool         *x509.CertPool
	// used holds the *x509.Certificate that last verified each server name.
	used sync.Map
}

// bundles holds the latest *bundle of each configured path, to parse a file only when it changes.
var bundles sync.Map

func readBundle(property, path string) (*bundle, error) {
	if info, err := os.Stat(path); err == nil { // otherwise ReadFile reports the error
		if !info.Mode().IsRegular() || info.Size() > maxBundleBytes {
			return nil, sdk.PropertyErrorf(property, "%s is not a regular file of at most %d MiB", path, maxBundleBytes>>20)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, sdk.PropertyErrorf(property, "%v", err)
	}
	if known, ok := bundles.Load(path); ok && bytes.Equal(known.(*bundle).text, text) {
		return known.(*bundle), nil
	}
	b := parseBundle(text)
	if len(b.certificates) == 0 {
		return nil, sdk.PropertyErrorf(property, "%s does not contain a PEM certificate", path)
	}
	bundles.Store(path, b)
	return b, nil
}

// parseBundle skips everything that is not a valid certificate.
func parseBundle(text []byte) *bundle {
	b := &bundle{text: text, pool: x509.NewCertPool()}
	text = certificates.CleanPEM(string(text))
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			b.certificates = append(b.certificates, c)
			b.pool.AddCert(c)
		}
	}
	return b
}

// noteUse records the longest-lived CA that verified a server.
func (b *bundle) noteUse(state tls.ConnectionState) {
	var best *x509.Certificate
	for _, chain := range state.VerifiedChains {
		if root := chain[len(chain)-1]; best == nil || root.NotAfter.After(best.NotAfter) {
			best = root
		}
	}
	if best != nil {
		b.used.Store(state.ServerName, best)
	}
}
