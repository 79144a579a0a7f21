package credentials

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
)

// selfSignedDays is below the 825 days that Apple's systems accept.
const selfSignedDays = 820

// SelfSigned returns the HTTPS certificate of a node that has no CA. The certificate
// is stored in the data directory, so that clients still trust it after a restart. It is replaced
// if it is unusable or expires within three months.
func SelfSigned(dataDir, node string, now time.Time) (tls.Certificate, error) {
	certFile, keyFile := filepath.Join(dataDir, "console.pem"), filepath.Join(dataDir, "console.key")
	if stored, err := tls.LoadX509KeyPair(certFile, keyFile); err == nil && now.AddDate(0, 3, 0).Before(stored.Leaf.NotAfter) {
		return stored, nil
	}
	cert, err := certificates.New(nil, func(template *x509.Certificate) {
		template.DNSNames = append(template.DNSNames, node)
		template.NotAfter = now.AddDate(0, 0, selfSignedDays)
		// Trusting this certificate must not let its key vouch for other sites.
		template.IsCA, template.KeyUsage = false, x509.KeyUsageDigitalSignature
	})
	if err == nil {
		err = cert.Write(certFile, keyFile)
	}
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("create a self-signed certificate for listen.http: %w", err)
	}
	return cert.Certificate, nil
}
