package credentials

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// A standalone node has no tls section, but its gossip and cluster ports must not be open to the other
// users of its machine. It protects them with keys that exist only in its memory.

// ClusterTLS returns the initial TLS configuration of the cluster port, or nil if the port is
// unencrypted.
func (c *Credentials) ClusterTLS() (*tls.Config, error) {
	if !c.file.IsStandalone() {
		return c.TLS(), nil
	}
	cert, err := certificates.New(nil, func(template *x509.Certificate) {
		template.NotAfter = time.Now().AddDate(100, 0, 0) // it lasts only as long as the process
		if ip := net.ParseIP(hostOf(c.file.Listen.Cluster)); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("create the standalone node's certificate: %w", err)
	}
	own := x509.NewCertPool()
	own.AddCert(cert.Leaf)
	return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{cert.Certificate}, RootCAs: own}, nil
}

// InitialGossipKey returns the key that gossip starts with. It is empty if gossip is not encrypted.
func InitialGossipKey(file *config.Node) []byte {
	if file.Cluster.GossipKey != "" || !file.IsStandalone() {
		return []byte(file.Cluster.GossipKey.Reveal())
	}
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	return key
}
