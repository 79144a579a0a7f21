package main

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/internal/lib/expiry"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/keys"
	"github.com/fairlead-io/fairlead/sdk"
)

// inventory loads the certificates of an endpoint, and reports on them.
type inventory []configuredCertificate

type configuredCertificate struct {
	*x509.Certificate
	property string
	remedy   string // for its expiry
}

// loadIdentities returns one or two identities.
func (v *inventory) loadIdentities(s Station) (all []cms.Identity, _ error) {
	load := func(property string, text, password sdk.Secret) error {
		id, err := keys.ParseIdentity(text.Reveal(), password.Reveal())
		if err != nil {
			return sdk.PropertyErrorf(property, "%v", err)
		}
		all = append(all, id)
		*v = append(*v, configuredCertificate{id.Certificate, property, "give your partners a new certificate, and then replace this one"})
		return nil
	}
	err := load("identity", s.Identity, s.IdentityPassword)
	if err == nil && s.NextIdentity != "" {
		err = load("next_identity", s.NextIdentity, s.NextIdentityPassword)
	}
	return all, err
}

func (v *inventory) loadPartner(p Partner) (all []*x509.Certificate, _ error) {
	for _, setting := range []struct{ name, text string }{{"certificates", p.Certificates}, {"next_certificates", p.NextCertificates}} {
		if setting.text == "" {
			continue
		}
		property := setting.name + " of partner " + p.ID
		found, err := keys.ParseCertificates(setting.text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", property, err)
		}
		for _, c := range found {
			*v = append(*v, configuredCertificate{c, property, "get the partner's new certificate, and remove this one once it is unused"})
		}
		all = append(all, found...)
	}
	return all, nil
}

// watch raises an alert before a certificate expires.
func (v inventory) watch(ctx context.Context) {
	sdk.Watch(ctx, "AS2 certificates", func() string { return v.expiryWarning(time.Now()) })
}

func (v inventory) expiryWarning(now time.Time) string {
	var warnings []string
	for _, c := range v {
		valid := expiry.Of(c.Certificate)
		if !valid.Due(now) {
			continue
		}
		when := c.NotAfter.UTC().Format("2006-01-02 15:04 MST")
		warnings = append(warnings, fmt.Sprintf("certificate %q in %s %s on %s; %s", c.Subject, c.property, valid.Verb(now), when, c.remedy))
	}
	return strings.Join(warnings, "; ")
}

func (v inventory) examine(x *sdk.Examination) {
	for _, c := range v {
		x.Step("load "+c.property, fmt.Sprintf("%s, SHA-256 fingerprint %X", keys.Describe(c.Certificate), sha256.Sum256(c.Raw)))
		if time.Now().Before(c.NotBefore) {
			x.Warn("certificate %q in %s cannot be used before %s", c.Subject, c.property, c.NotBefore.Format(time.DateOnly))
		}
	}
}
