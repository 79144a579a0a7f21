package api

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"
)

// Identify loads a client certificate and its key from PEM files, which may be the same file.
// The client trusts any CA certificates that follow the client certificate, unless Trust is
// called afterward. The address must use https. Call Identify before the first request.
func (c *Client) Identify(cert, key string) error {
	if !strings.HasPrefix(c.base, "https://") {
		return errors.New("a client certificate requires an https:// address")
	}
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		return fmt.Errorf("%s: %w", cert, err)
	}
	data, err := os.ReadFile(cert)
	if err != nil {
		return err
	}
	known := x509.NewCertPool()
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if ca, err := x509.ParseCertificate(block.Bytes); err == nil && ca.IsCA {
			known.AddCert(ca)
			c.tls.RootCAs = known
		}
	}
	c.tls.Certificates = []tls.Certificate{pair}
	return nil
}
