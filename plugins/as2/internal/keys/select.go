package keys

import (
	"crypto/x509"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
)

// IsValid reports whether a certificate's period of validity includes now.
func IsValid(c *x509.Certificate, now time.Time) bool {
	return !now.Before(c.NotBefore) && !now.After(c.NotAfter)
}

// Describe names a certificate so that both sides can find it.
func Describe(c *x509.Certificate) string {
	return fmt.Sprintf("%q (serial number %X, valid from %s to %s)", c.Subject, c.SerialNumber.Bytes(),
		c.NotBefore.Format(time.DateOnly), c.NotAfter.Format(time.DateOnly))
}

// Signer returns the first identity that is valid, or else the first.
func Signer(identities []cms.Identity, now time.Time) cms.Identity {
	for _, id := range identities {
		if IsValid(id.Certificate, now) {
			return id
		}
	}
	return identities[0]
}

// Recipients returns the certificates to encrypt for. It omits those that are meant only for
// signing, unless there are no others.
func Recipients(all []*x509.Certificate) (recipients []*x509.Certificate) {
	var signing []*x509.Certificate
	for _, c := range all {
		switch {
		case c.PublicKeyAlgorithm != x509.RSA:
		case c.KeyUsage == 0, c.KeyUsage&x509.KeyUsageKeyEncipherment != 0:
			recipients = append(recipients, c)
		default:
			signing = append(signing, c)
		}
	}
	if len(recipients) == 0 {
		return signing
	}
	return recipients
}
