package netconf

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/expiry"
)

// maxHandPicked is the number of certificates above which a CA file is treated as a vendor's
// bundle. Such a bundle always has some CA about to expire, so only CAs in use raise alerts.
const maxHandPicked = 10

// ExpiresSoon reports whether a certificate is overdue for renewal: it has less than 30 days and
// less than a quarter of its lifetime left. Automatic renewal usually starts with a third left.
func ExpiresSoon(c *x509.Certificate, now time.Time) bool {
	return expiry.Of(c).Due(now)
}

// ExpiryWarning describes the certificates that expire soon or cannot be read, or returns "".
func (c ClientTLS) ExpiryWarning(now time.Time) string {
	warnings := expiring("client_certificate", parseBundle([]byte(c.ClientCertificate)).certificates, now)
	if c.CAFile != "" {
		if b, err := readBundle("ca_file", c.CAFile); err != nil {
			warnings = append(warnings, unreadable(err))
		} else {
			warnings = append(warnings, expiring("ca_file", b.relevant(), now)...)
		}
	}
	return strings.Join(warnings, "; ")
}

// ExpiryWarning describes the certificates that expire soon or cannot be read, or returns "".
func (s ServerTLS) ExpiryWarning(now time.Time) string {
	var warnings []string
	if s.enabled() {
		warnings = expiring("tls.certificate", parseBundle([]byte(s.TLS.Certificate)).certificates, now)
	}
	if property, b, err := s.clientBundle(); err != nil {
		warnings = append(warnings, unreadable(err))
	} else if b != nil {
		warnings = append(warnings, expiring(property, b.certificates, now)...)
	}
	return strings.Join(warnings, "; ")
}

func unreadable(err error) string {
	return err.Error() + "; new connections fail until you restore the file"
}

// relevant returns the CAs whose expiry matters to a client.
func (b *bundle) relevant() (used []*x509.Certificate) {
	if len(b.certificates) <= maxHandPicked {
		return b.certificates
	}
	for _, c := range b.used.Range {
		used = append(used, c.(*x509.Certificate))
	}
	return used
}

// expiring returns a warning about the first certificate to expire, if one expires soon. It ignores
// a CA whose renewal is also listed.
func expiring(property string, all []*x509.Certificate, now time.Time) []string {
	var first *x509.Certificate
	for _, c := range all {
		if !ExpiresSoon(c, now) {
			continue
		}
		renews := func(other *x509.Certificate) bool {
			return bytes.Equal(other.RawSubject, c.RawSubject) && other.NotAfter.After(c.NotAfter)
		}
		if c.IsCA && slices.ContainsFunc(all, renews) {
			continue
		}
		if first == nil || c.NotAfter.Before(first.NotAfter) {
			first = c
		}
	}
	if first == nil {
		return nil
	}
	return []string{fmt.Sprintf("certificate %q %s on %s; renew %s", first.Subject, expiry.Of(first).Verb(now), first.NotAfter.UTC().Format("2006-01-02 15:04 MST"), property)}
}
