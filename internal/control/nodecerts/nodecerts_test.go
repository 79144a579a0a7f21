package nodecerts

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
)

var today = time.Now().Truncate(time.Second)

func issue(t *testing.T, issuer *certificates.Certificate, name string, daysLeft int) *certificates.Certificate {
	t.Helper()
	made, err := certificates.New(issuer, func(c *x509.Certificate) {
		c.Subject.CommonName, c.NotBefore, c.NotAfter = name, today.AddDate(-1, 0, 0), today.AddDate(0, 0, daysLeft)
		c.IsCA, c.BasicConstraintsValid, c.KeyUsage = true, true, x509.KeyUsageCertSign
	})
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// extend returns a root CA's successor with the same name and key.
func extend(t *testing.T, root *certificates.Certificate, daysLeft int) *certificates.Certificate {
	t.Helper()
	template := *root.Leaf
	template.NotAfter = today.AddDate(0, 0, daysLeft)
	der, err := x509.CreateCertificate(rand.Reader, &template, &template, template.PublicKey, root.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &certificates.Certificate{Certificate: tls.Certificate{Leaf: leaf}}
}

type list = []*certificates.Certificate

func chainFor(presented, trusted list) Chain {
	pair := tls.Certificate{Leaf: presented[0].Leaf}
	for _, c := range presented {
		pair.Certificate = append(pair.Certificate, c.Leaf.Raw)
	}
	var file []byte
	for _, c := range trusted {
		file = append(file, c.PEM()...)
	}
	return OfNode(&tls.Config{Certificates: []tls.Certificate{pair}}, file)
}

func TestWhichCertificateIsDue(t *testing.T) {
	fresh := func(issuer *certificates.Certificate, name string, days int) *certificates.Certificate {
		made, err := certificates.New(issuer, func(c *x509.Certificate) {
			c.Subject.CommonName, c.NotBefore, c.NotAfter = name, today, today.AddDate(0, 0, days)
		})
		if err != nil {
			t.Fatal(err)
		}
		return made
	}
	root, old, brief := issue(t, nil, "root", 3000), issue(t, nil, "old", 20), fresh(nil, "brief", 1)
	for name, c := range map[string]struct {
		leaf    *certificates.Certificate
		trusted list
		dueCA   string
	}{
		"a fresh seven-day leaf":       {fresh(root, "a", 7), list{root}, ""},
		"a CA before its brief leaves": {fresh(old, "a", 7), list{old}, "CN=old"},
		"that CA, renewed":             {fresh(old, "a", 7), list{old, extend(t, old, 3000)}, ""},
		"a brief CA of a long leaf":    {fresh(brief, "a", 365), list{brief}, "CN=brief"},
	} {
		got := chainFor(list{c.leaf}, c.trusted).MostUrgent(today)
		if got.CA != c.dueCA || got.Due(today) != (c.dueCA != "") {
			t.Errorf("%s: got %+v, want CA %q to be due", name, got, c.dueCA)
		}
	}
}

func TestTrustEndsWithTheFirstCertificateOfTheBestChain(t *testing.T) {
	root, old, gone := issue(t, nil, "root", 3000), issue(t, nil, "old", 5), issue(t, nil, "gone", -5)
	middle, renewed := issue(t, root, "middle", 10), extend(t, old, 3000)
	for name, c := range map[string]struct {
		presented, trusted list
		days               int
		ca                 string
	}{
		"the leaf":                    {list{issue(t, root, "a", 365)}, list{root}, 365, ""},
		"the root":                    {list{issue(t, old, "a", 365)}, list{old, root}, 5, "CN=old"},
		"an intermediate":             {list{issue(t, middle, "a", 365), middle}, list{root}, 10, "CN=middle"},
		"an expired root":             {list{issue(t, gone, "a", 365)}, list{gone}, -5, "CN=gone"},
		"a root and its leaf at once": {list{issue(t, old, "a", 5)}, list{old}, 5, "CN=old"},
		"unused CAs in the bundle":    {list{issue(t, root, "a", 365)}, list{old, gone, root}, 365, ""},
		"a renewed root":              {list{issue(t, old, "a", 365), old}, list{old, renewed}, 365, ""},
		"a renewal that is untrusted": {list{issue(t, old, "a", 365), renewed}, list{old}, 5, "CN=old"},
		"no trusted chain":            {list{issue(t, middle, "a", 365), middle}, list{old}, 10, "CN=middle"},
	} {
		got := chainFor(c.presented, c.trusted)[0]
		if !got.End.Equal(today.AddDate(0, 0, c.days)) || got.CA != c.ca || got.Source != External {
			t.Errorf("%s: got %+v, want %d days and CA %q", name, got, c.days, c.ca)
		}
	}
}
