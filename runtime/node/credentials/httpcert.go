package credentials

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
)

// HTTPCertificate is a certificate for listen.http alone. Safe for concurrent use.
type HTTPCertificate struct {
	certFile, keyFile string
	log               *slog.Logger

	mu              sync.Mutex
	certPEM, keyPEM []byte // the contents that current was loaded from
	current         []tls.Certificate
	lastError       string
}

// OpenHTTPCertificate loads the files of listen.http_cert and listen.http_key.
func OpenHTTPCertificate(certFile, keyFile string, log *slog.Logger) (*HTTPCertificate, error) {
	c := &HTTPCertificate{certFile: certFile, keyFile: keyFile, log: log}
	if err := c.reloadLocked(); err != nil {
		return nil, err
	}
	return c, nil
}

// Certificates returns the certificate for a new connection. If the files have changed but are
// not a valid pair, as in the middle of a renewal, it returns the previous certificate.
func (c *HTTPCertificate) Certificates() []tls.Certificate {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.reloadLocked(); err == nil {
		c.lastError = ""
	} else if err.Error() != c.lastError {
		c.lastError = err.Error()
		c.log.Warn("cannot load the new certificate for listen.http; keeping the current one", "error", err)
	}
	return c.current
}

func (c *HTTPCertificate) reloadLocked() error {
	certPEM, certErr := os.ReadFile(c.certFile)
	keyPEM, keyErr := os.ReadFile(c.keyFile)
	if err := errors.Join(certErr, keyErr); err != nil {
		return fmt.Errorf("listen.http_cert, listen.http_key: %w", err)
	}
	if c.current != nil && bytes.Equal(certPEM, c.certPEM) && bytes.Equal(keyPEM, c.keyPEM) {
		return nil
	}
	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	if err != nil {
		return fmt.Errorf("listen.http_cert, listen.http_key: %w; use a PEM certificate chain and its unencrypted key", err)
	}
	c.certPEM, c.keyPEM, c.current = certPEM, keyPEM, []tls.Certificate{pair}
	c.log.Info("loaded the certificate for listen.http", "file", c.certFile)
	return nil
}
