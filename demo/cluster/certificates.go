package cluster

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
)

// issue writes ca.pem, cert.pem and key.pem to dir, for the node with the given name and address.
func issue(ca *certificates.Certificate, dir, name, address string) error {
	cert, err := certificates.New(ca, func(c *x509.Certificate) {
		c.Subject.CommonName, c.IPAddresses = name, append(c.IPAddresses, net.ParseIP(address))
	})
	if err == nil {
		err = cert.Write(filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem"))
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "ca.pem"), ca.PEM(), 0o600)
	}
	if err != nil {
		return fmt.Errorf("issue a certificate for %s: %w", name, err)
	}
	return nil
}

func (c Config) gossipKeyFile() string { return filepath.Join(c.Dir, "gossip.key") }

func (c Config) writeGossipKey() error {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return err
	}
	return os.WriteFile(c.gossipKeyFile(), []byte(rand.Text()[:24]), 0o600)
}
