package queuetest

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
)

// Certificate creates a certificate for 127.0.0.1 and a CA file that trusts it.
func Certificate(t *testing.T) (*tls.Config, string) {
	t.Helper()
	made, err := certificates.New(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(file, made.PEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{made.Certificate}, MinVersion: tls.VersionTLS12}, file
}
