// Package expiry has the one rule for warnings about certificates and tokens.
//
// A credential is due in the last quarter of its lifetime, at most for the last 30 days, and stays
// due after it has expired. Automatic renewals start earlier, usually with a third left. A credential
// that a client or partner holds matters only while it is in use.
package expiry

import (
	"crypto/x509"
	"time"
)

const (
	maxNotice = 30 * 24 * time.Hour
	// maxIdle covers a monthly job.
	maxIdle = 32 * 24 * time.Hour
)

// Period is the time during which a credential is valid.
type Period struct{ Start, End time.Time }

// Of returns the period of a certificate.
func Of(c *x509.Certificate) Period { return Period{c.NotBefore, c.NotAfter} }

// Due reports whether the credential should have been replaced by now.
func (p Period) Due(now time.Time) bool {
	return p.Expired(now) || p.End.Sub(now) < min(maxNotice, p.End.Sub(p.Start)/4)
}

// Expired reports whether the period has ended.
func (p Period) Expired(now time.Time) bool { return now.After(p.End) }

// InUseUntil returns until when a credential counts as in use after it was last presented. The
// interval is its lifetime, so that a short-lived credential is soon forgotten, and at most 32 days.
func (p Period) InUseUntil(presented time.Time) time.Time {
	return presented.Add(min(maxIdle, p.End.Sub(p.Start)))
}

// Verb returns "expires" or "expired".
func (p Period) Verb(now time.Time) string {
	if p.Expired(now) {
		return "expired"
	}
	return "expires"
}
