package netconf

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestBundleWithByteOrderMark(t *testing.T) {
	ca, err := certificates.New(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if b := parseBundle(append([]byte("\ufeff"), ca.PEM()...)); len(b.certificates) != 1 {
		t.Errorf("got %d certificates, want 1", len(b.certificates))
	}
}

func TestKeyPairWithByteOrderMark(t *testing.T) {
	c, err := certificates.New(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "key")
	if err := c.Write(file+".crt", file); err != nil {
		t.Fatal(err)
	}
	key, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	client := ClientTLS{ClientCertificate: "\ufeff" + string(c.PEM()), ClientKey: sdk.Secret("\ufeff" + string(key))}
	if _, err := client.TLSConfig(""); err != nil {
		t.Error(err)
	}
}
