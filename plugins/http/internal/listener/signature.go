package listener

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"hash"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

var algorithms = map[string]func() hash.Hash{"sha1": sha1.New, "sha256": sha256.New, "sha512": sha512.New}

// signature returns the signature settings with their defaults.
func (p Properties) signature() Signature {
	s := cmp.Or(p.Signature, &Signature{})
	return Signature{
		Header: cmp.Or(s.Header, "X-Hub-Signature-256"), Algorithm: cmp.Or(s.Algorithm, "sha256"),
		Encoding: cmp.Or(s.Encoding, "hex"), Tolerance: cmp.Or(s.Tolerance, sdk.Duration(5*time.Minute)),
	}
}

// signatureCheck computes the HMAC of a body under every caller's key while the body arrives.
type signatureCheck struct {
	credentials []credential
	macs        []hash.Hash
	presented   [][]byte
}

func newSignatureCheck(credentials []credential, algorithm func() hash.Hash, presented [][]byte) *signatureCheck {
	s := &signatureCheck{credentials: credentials, presented: presented}
	for _, c := range credentials {
		s.macs = append(s.macs, hmac.New(algorithm, c.value))
	}
	return s
}

// Write implements io.Writer.
func (s *signatureCheck) Write(b []byte) (int, error) {
	for _, mac := range s.macs {
		mac.Write(b)
	}
	return len(b), nil
}

// caller returns the caller that signed the body, or "".
func (s *signatureCheck) caller() string {
	for i, mac := range s.macs {
		expected := mac.Sum(nil)
		for _, presented := range s.presented {
			if hmac.Equal(presented, expected) {
				return s.credentials[i].caller
			}
		}
	}
	return ""
}

// webhookSignature starts the check of a Standard Webhooks signature, which covers
// ID.TIMESTAMP.BODY. The header lists several signatures while the sender rotates its secret.
func (l *location) webhookSignature(h http.Header) (*signatureCheck, *problem) {
	var presented [][]byte
	for entry := range strings.FieldsSeq(h.Get("Webhook-Signature")) {
		version, encoded, _ := strings.Cut(entry, ",")
		if signature, err := base64.StdEncoding.DecodeString(encoded); err == nil && version == "v1" {
			presented = append(presented, signature)
		}
	}
	id, timestamp := h.Get("Webhook-Id"), h.Get("Webhook-Timestamp")
	seconds, err := strconv.ParseInt(timestamp, 10, 64)
	if err != nil || id == "" || len(presented) == 0 {
		return nil, problemSignature
	}
	if now, tolerance := time.Now().Unix(), int64(l.signature.Tolerance.D().Seconds()); seconds < now-tolerance || seconds > now+tolerance {
		return nil, problemTimestamp
	}
	s := newSignatureCheck(l.credentials, sha256.New, presented)
	_, _ = s.Write([]byte(id + "." + timestamp + "."))
	return s, nil
}

// hmacSignature starts the check of a signature that covers only the body.
func (l *location) hmacSignature(h http.Header) (*signatureCheck, *problem) {
	decode := hex.DecodeString
	if l.signature.Encoding == "base64" {
		decode = base64.StdEncoding.DecodeString
	}
	signature, err := decode(strings.TrimPrefix(h.Get(l.signature.Header), l.signature.Algorithm+"="))
	if err != nil || len(signature) == 0 {
		return nil, problemSignature
	}
	return newSignatureCheck(l.credentials, algorithms[l.signature.Algorithm], [][]byte{signature}), nil
}
