package authority_test

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/authority"
)

const day = 24 * time.Hour

var created = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got error %v, want one with %q", err, text)
	}
}

func newCA(t *testing.T, at time.Time) *authority.Authority {
	t.Helper()
	ca, err := authority.New("edi", at)
	check(t, err)
	return ca
}

// issue returns the certificate and key of Node-A.
func issue(t *testing.T, ca *authority.Authority, at time.Time) tls.Certificate {
	t.Helper()
	bundle, err := ca.Issue("Node-A", []string{"192.0.2.1"}, at)
	check(t, err)
	pair, err := tls.X509KeyPair(bundle, bundle)
	check(t, err)
	return pair
}

func TestNodeCertificateIsValidFor90Days(t *testing.T) {
	ca := newCA(t, created)
	cert := issue(t, ca, created).Leaf
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.PEM())
	for age, want := range map[time.Duration]bool{
		-11 * time.Minute:    false,
		-10 * time.Minute:    true, // a peer with a slow clock
		90 * day:             true,
		90*day + time.Second: false,
	} {
		for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
			_, err := cert.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: created.Add(age), KeyUsages: []x509.ExtKeyUsage{usage}})
			if valid := err == nil; valid != want {
				t.Errorf("age %v, usage %v: got error %v, want valid = %t", age, usage, err, want)
			}
		}
	}
	if got := authority.IssuedAt(cert); !got.Equal(created) {
		t.Errorf("issued at %v, want %v", got, created)
	}
}

func TestRenewalIsDueInTheLastThirdOfTheLifetime(t *testing.T) {
	cert := issue(t, newCA(t, created), created).Leaf
	for days, want := range map[int]bool{0: false, 59: false, 60: true, 91: true} {
		if got := authority.Due(cert, created.AddDate(0, 0, days)); got != want {
			t.Errorf("due after %d days: got %t, want %t", days, got, want)
		}
	}
}

func TestNodeCertificateDoesNotOutliveItsCA(t *testing.T) {
	ca := newCA(t, created)
	expiry := authority.Certificates(ca.PEM())[0].NotAfter
	if got := issue(t, ca, expiry.Add(-day)).Leaf.NotAfter; !got.Equal(expiry) {
		t.Errorf("expires at %v, want %v", got, expiry)
	}
}

func TestNodeCertificateCoversOnlyItsHosts(t *testing.T) {
	cert := issue(t, newCA(t, created), created).Leaf
	for host, want := range map[string]bool{
		"192.0.2.1": true, "node-a": true, "localhost": true, "127.0.0.1": true, "::1": true,
		"192.0.2.2": false, "other.example": false,
	} {
		if got := cert.VerifyHostname(host) == nil; got != want {
			t.Errorf("valid for %s: got %t, want %t", host, got, want)
		}
		if got := authority.HasNames(cert, "Node-A", []string{host, "0.0.0.0", ""}); got != want {
			t.Errorf("HasNames with %s: got %t, want %t", host, got, want)
		}
	}
}

func TestStoredCAKeepsItsIdentity(t *testing.T) {
	ca := newCA(t, created)
	stored, err := ca.Encode()
	check(t, err)
	loaded, err := authority.Parse(stored)
	check(t, err)
	cert := issue(t, loaded, created).Leaf
	if loaded.Pin() != ca.Pin() || !ca.Issued(cert) {
		t.Error("the loaded CA differs from the stored one")
	}
	if other := newCA(t, created); other.Pin() == ca.Pin() || other.Issued(cert) {
		t.Error("another CA with the same name counts as the same CA")
	}
}

func TestDamagedCAIsRejected(t *testing.T) {
	cert := newCA(t, created).PEM()
	otherKey, _, err := authority.NewRequest("node-a", "")
	check(t, err)
	for _, half := range [][]byte{cert, otherKey} {
		_, err = authority.Parse(half)
		wantError(t, err, "is missing")
	}
	_, err = authority.Parse(slices.Concat(cert, otherKey))
	wantError(t, err, "does not match")
}
