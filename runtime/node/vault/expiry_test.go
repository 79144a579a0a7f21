package vault

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"testing"
	"time"
)

func TestNextExpiry(t *testing.T) {
	year := func(n int) time.Time { return time.Date(n, 1, 1, 0, 0, 0, 0, time.UTC) }
	public, private, _ := ed25519.GenerateKey(nil)
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})
	if got := nextExpiry(text, year(2030)); got != nil {
		t.Errorf("a key expires at %v", got)
	}
	for _, end := range []int{2034, 2030, 2032} {
		c := &x509.Certificate{NotAfter: year(end)}
		der, err := x509.CreateCertificate(rand.Reader, c, c, public, private)
		if err != nil {
			t.Fatal(err)
		}
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	for now, want := range map[int]int{2029: 2030, 2031: 2032, 2035: 2034} {
		if got := nextExpiry(text, year(now)); got.Year() != want {
			t.Errorf("in %d: got %v, want %d", now, got, want)
		}
	}
}
