// Package nodecerts determines when a node's own certificates stop being trusted, and how to replace
// them. Alerts, metrics, `fairlead doctor` and the renewal of an expired certificate all use it.
package nodecerts

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/expiry"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/transport"
)

// Source is where a certificate comes from.
type Source string

// Nodes exchange these values.
const (
	BuiltIn           Source = "built-in"            // the tls section, from the cluster's CA
	External          Source = "external"            // the tls section, from the user's CA
	Console           Source = "console"             // listen.http_cert
	SelfSignedConsole Source = "self-signed console" // a standalone node's console.pem
)

// Expiry describes one certificate of a chain.
type Expiry struct {
	expiry.Period

	Source Source
	// CA is the subject of the certificate if it is an issuer, and empty if it is the leaf.
	CA string `json:",omitempty"`
}

// Chain has a certificate and its CAs, in the order in which they expire. It is never empty.
type Chain []Expiry

// MostUrgent returns the first certificate that is due, or else the first to expire. A CA can be due
// long before a short-lived leaf.
func (c Chain) MostUrgent(now time.Time) Expiry {
	for _, e := range c {
		if e.Due(now) {
			return e
		}
	}
	return c[0]
}

// HasExpired reports whether a node file's tls section has a certificate that is no longer trusted
// because of its age. It is false if the files cannot be loaded.
func HasExpired(files config.TLSSection, now time.Time) bool {
	secured, err := transport.LoadTLS(files.CA, files.Cert, files.Key)
	if err != nil {
		return false
	}
	trusted, _ := os.ReadFile(files.CA) // LoadTLS has just read it
	return OfNode(secured, trusted)[0].Expired(now)
}

// OfNode returns the chain of a node's certificate. trusted is the content of tls.ca.
func OfNode(secured *tls.Config, trusted []byte) Chain {
	source := External
	if authority.PeerName(trusted) != "" {
		source = BuiltIn
	}
	return chainOf(source, bestChain(parse(secured.Certificates[0]), authority.Certificates(trusted)))
}

// OfConsole returns the chain of a certificate for listen.http. Only its clients know its root CA.
func OfConsole(source Source, pair tls.Certificate) Chain { return chainOf(source, parse(pair)) }

func parse(pair tls.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{pair.Leaf}
	for _, der := range pair.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			chain = append(chain, c)
		}
	}
	return chain
}

// bestChain returns the chain to a trusted CA that stays valid the longest, or presented if there
// is none. It verifies at each expiry instead of now, so that it also finds a chain that has expired.
func bestChain(presented, trusted []*x509.Certificate) []*x509.Certificate {
	options := x509.VerifyOptions{Roots: poolOf(trusted), Intermediates: poolOf(presented[1:]), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	all := slices.Concat(presented, trusted)
	slices.SortFunc(all, byExpiry)
	for _, c := range slices.Backward(all) {
		options.CurrentTime = c.NotAfter
		if chains, err := presented[0].Verify(options); err == nil {
			return slices.MaxFunc(chains, byIssuerExpiry)
		}
	}
	return presented
}

func poolOf(certs []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certs {
		pool.AddCert(c)
	}
	return pool
}

func byExpiry(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }

// byIssuerExpiry compares two chains by the CA that expires first. A self-signed leaf is its own CA.
func byIssuerExpiry(a, b []*x509.Certificate) int {
	first := func(chain []*x509.Certificate) *x509.Certificate {
		return slices.MinFunc(chain[min(1, len(chain)-1):], byExpiry)
	}
	return byExpiry(first(a), first(b))
}

func chainOf(source Source, certs []*x509.Certificate) (chain Chain) {
	leaf := certs[0]
	for _, ca := range certs[1:] {
		e := Expiry{Period: expiry.Of(ca), Source: source, CA: ca.Subject.String()}
		// A CA that cuts its leaf short gives at least the notice that the leaf would have given.
		if start := e.End.Add(-leaf.NotAfter.Sub(leaf.NotBefore)); start.Before(e.Start) {
			e.Start = start
		}
		chain = append(chain, e)
	}
	// A CA precedes a leaf that expires with it, because a new leaf would not help.
	chain = append(chain, Expiry{Period: expiry.Of(leaf), Source: source})
	slices.SortStableFunc(chain, func(a, b Expiry) int { return a.End.Compare(b.End) })
	return chain
}

// IsConsole reports whether the certificate is only for listen.http.
func (e Expiry) IsConsole() bool { return e.Source == Console || e.Source == SelfSignedConsole }

// IsBuiltInCA reports whether the certificate is the cluster's own CA.
func (e Expiry) IsBuiltInCA() bool { return e.Source == BuiltIn && e.CA != "" }

// Describe says which certificate expires and when. node is a phrase such as "node a".
func (e Expiry) Describe(node string, now time.Time, zone *time.Location) string {
	subject := "the certificate of " + node
	if e.IsConsole() {
		subject = "the console certificate of " + node
	}
	if e.IsBuiltInCA() {
		subject = "the cluster's CA"
	} else if e.CA != "" {
		subject = fmt.Sprintf("CA %q for %s", e.CA, subject)
	}
	return subject + " " + e.Verb(now) + " on " + e.End.In(zone).Format(time.DateTime)
}

// Remedy says how to replace the certificate at the given time.
func (e Expiry) Remedy(now time.Time) string {
	switch {
	case e.Source == SelfSignedConsole:
		return "restart the node to renew it, then give clients the new console.pem from its data directory"
	case e.Source == Console:
		return "replace the files in listen.http_cert and listen.http_key; the node reloads them automatically"
	case e.Source == External && e.CA != "":
		return "add the new CA to tls.ca on every node, then give each node a new certificate from it; nodes reload these files automatically"
	case e.Source == External:
		return "put a new certificate in the files of the node's tls section; the node reloads them automatically"
	case e.CA != "" && e.Expired(now):
		return "stop all nodes and run `fairlead cluster recover` on one member, then start it and run `fairlead cluster rotate-keys`. " +
			"On each other node, move only the raft directory away; then " + rejoin
	case e.CA != "":
		return "run `fairlead cluster rotate-keys` while all nodes are running, then give clients the new CA"
	case e.Expired(now):
		return "restart the node, which renews the certificate on a member. If it is still expired, stop the node and keep its data; then " + rejoin
	}
	return "a running node renews it automatically, so start the node or check its log for a failed renewal"
}

const rejoin = "run `fairlead cluster token create` on a working node, run the printed command with -c on the stopped node, and start it. With cluster.secret, it needs no token"
