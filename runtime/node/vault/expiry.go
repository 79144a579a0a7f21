package vault

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// addExpiries sets when the certificates in the secrets expire. A node without the cluster's key, such as a
// witness, sets nothing.
func (v *Vault) addExpiries(list []api.Secret, sealed [][]byte) {
	key, err := v.Key()
	if key == nil || err != nil {
		return
	}
	for i := range list {
		if value, err := key.Open(list[i].Name, sealed[i]); err == nil {
			list[i].CertificateExpires = nextExpiry([]byte(value), time.Now())
		}
	}
}

// nextExpiry skips an expired certificate if there is a valid one, which usually has replaced it.
func nextExpiry(text []byte, now time.Time) *time.Time {
	var ends []time.Time
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			ends = append(ends, c.NotAfter)
		}
	}
	if len(ends) == 0 {
		return nil
	}
	slices.SortFunc(ends, time.Time.Compare)
	next, _ := slices.BinarySearchFunc(ends, now, time.Time.Compare)
	return api.Time(ends[min(next, len(ends)-1)])
}
