package authority

import (
	"crypto/x509"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
)

var dnsName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$`)

// sharedName is in every node certificate that any release has issued.
const sharedName = "localhost"

// PeerName returns the name to verify in another node's certificate, given the trusted CAs in PEM.
// A built-in CA signs only its cluster's nodes, so their certificates are valid at any address. For
// any other CA it returns "", which means the host that was dialed.
func PeerName(trusted []byte) string {
	for _, ca := range Certificates(trusted) {
		if !strings.HasPrefix(ca.Subject.CommonName, caPrefix) {
			return ""
		}
	}
	return sharedName
}

// subjectAltNames returns the DNS names and IP addresses for the certificate of a node on this
// machine that is reachable at hosts. They include loopback for local clients, and the names that
// users are likely to type into a browser: the node's name and the machine's host name.
func subjectAltNames(node string, hosts []string) (dns []string, ips []net.IP) {
	dns, ips = []string{sharedName}, []net.IP{net.IPv4(127, 0, 0, 1).To4(), net.IPv6loopback}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip == nil && host != "" && !slices.Contains(dns, host) {
			dns = append(dns, host)
		} else if ip != nil && !ip.IsLoopback() && !ip.IsUnspecified() && !slices.ContainsFunc(ips, ip.Equal) {
			ips = append(ips, ip)
		}
	}
	machine, _ := os.Hostname() // optional
	short, _, _ := strings.Cut(machine, ".")
	for _, name := range []string{node, machine, short} {
		if name = strings.ToLower(name); dnsName.MatchString(name) && !slices.Contains(dns, name) {
			dns = append(dns, name)
		}
	}
	return dns, ips
}

// HasNames reports whether a certificate has every name that [Authority.Issue] would give it.
func HasNames(cert *x509.Certificate, node string, hosts []string) bool {
	dns, ips := subjectAltNames(node, hosts)
	return !slices.ContainsFunc(dns, func(name string) bool { return !slices.Contains(cert.DNSNames, name) }) &&
		!slices.ContainsFunc(ips, func(ip net.IP) bool { return !slices.ContainsFunc(cert.IPAddresses, ip.Equal) })
}
