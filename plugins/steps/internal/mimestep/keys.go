package mimestep

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/lib/expiry"
	"github.com/fairlead-io/fairlead/sdk"
)

type keys struct {
	own      tls.Certificate // its Leaf is nil without an identity
	partners []*x509.Certificate
}

// isSet accepts none, so that a deployment can refer to a secret that some clusters do not need.
func isSet(s sdk.Secret) bool { return s.Reveal() != "" && strings.TrimSpace(s.Reveal()) != "none" }

func (s settings) loadKeys() (k keys, err error) {
	if text := certificates.CleanPEM(s.Identity.Reveal()); isSet(s.Identity) {
		if k.own, err = tls.X509KeyPair(text, text); err != nil {
			return k, sdk.PropertyErrorf("identity", "must be a certificate and its unencrypted private key in PEM: %v", err)
		}
	}
	for block, rest := pem.Decode(certificates.CleanPEM(s.Partners.Reveal())); block != nil; block, rest = pem.Decode(rest) {
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return k, sdk.PropertyErrorf("partner_certificates", "certificate %d: %v", len(k.partners)+1, err)
		}
		k.partners = append(k.partners, c)
	}
	if isSet(s.Partners) && len(k.partners) == 0 {
		return k, sdk.PropertyErrorf("partner_certificates", "has no certificate in PEM")
	}
	return k, nil
}

func checkValidity(certificates ...*x509.Certificate) error {
	for _, c := range certificates {
		if now := time.Now(); now.Before(c.NotBefore) || now.After(c.NotAfter) {
			return fmt.Errorf("certificate %s is valid only from %s to %s; replace it", c.Subject, c.NotBefore.Format(time.DateOnly), c.NotAfter.Format(time.DateOnly))
		}
	}
	return nil
}

// Warnings reports the certificates that expire soon or have expired.
func (k keys) Warnings(now time.Time) (all []string) {
	for _, c := range append(slices.Clone(k.partners), k.own.Leaf) {
		if c != nil && expiry.Of(c).Due(now) {
			all = append(all, fmt.Sprintf("certificate %s is not valid after %s; replace it", c.Subject, c.NotAfter.Format(time.DateOnly)))
		}
	}
	return all
}
