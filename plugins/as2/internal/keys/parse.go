// Package keys reads certificates and private keys in the formats that partners exchange, and selects
// the ones to use. A certificate is trusted because it is configured, so issuers are not consulted.
package keys

import (
	"bytes"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/lib/cms"
)

var errFormat = errors.New("is neither PEM nor a DER, .p7b or .pfx file; use a reference to the file's content, such as ${secret:NAME} or ${file:/path}")

const maxCachedIdentities = 32

type identityFile struct{ text, password string }

// identities saves work for the hundreds of ports that may share one, because a password is slow to check by design.
var identities, _ = lru.New[identityFile, func() (cms.Identity, error)](maxCachedIdentities) // the size is valid

// ParseIdentity returns the private key in a file, with its certificate. Callers must not modify them.
func ParseIdentity(text, password string) (cms.Identity, error) {
	once := sync.OnceValues(func() (cms.Identity, error) { return parseIdentity(text, password) })
	if earlier, found, _ := identities.PeekOrAdd(identityFile{text, password}, once); found {
		return earlier()
	}
	return once()
}

func parseIdentity(text, password string) (cms.Identity, error) {
	f, err := parse(text, password)
	if err != nil {
		return cms.Identity{}, err
	}
	if len(f.keys) != 1 {
		return cms.Identity{}, fmt.Errorf("has %d private keys instead of one; use a .pfx file, or PEM with a key and its certificate", len(f.keys))
	}
	key, ok := f.keys[0].(*rsa.PrivateKey)
	if !ok {
		return cms.Identity{}, errors.New("has no RSA key; create one with fairlead certificate create")
	}
	for _, c := range f.certificates {
		if key.PublicKey.Equal(c.PublicKey) {
			return cms.Identity{Certificate: c, Key: key}, nil
		}
	}
	return cms.Identity{}, errors.New("has no certificate for its private key; append that certificate in PEM")
}

// ParseCertificates returns a partner's certificates without those of their issuers, which must be
// able neither to sign for the partner nor to read its messages.
func ParseCertificates(text string) (own []*x509.Certificate, _ error) {
	f, err := parse(text, "")
	if err != nil {
		return nil, err
	}
	for _, c := range f.certificates {
		issued := func(other *x509.Certificate) bool {
			return bytes.Equal(other.RawIssuer, c.RawSubject) && !bytes.Equal(other.RawSubject, c.RawSubject)
		}
		if !slices.ContainsFunc(f.certificates, issued) {
			own = append(own, c)
		}
	}
	if len(own) == 0 {
		return nil, errors.New("has no certificate")
	}
	return own, nil
}

// file is the content of a certificate file.
type file struct {
	certificates []*x509.Certificate
	keys         []any
}

// parse reads PEM, or a binary file in Base64.
func parse(text, password string) (*file, error) {
	f := &file{}
	block, rest := pem.Decode(certificates.CleanPEM(text))
	if block == nil {
		der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
		if err != nil {
			return nil, errFormat
		}
		return f, f.add(der, password)
	}
	for ; block != nil; block, rest = pem.Decode(rest) {
		var err error
		if strings.HasSuffix(block.Type, "PRIVATE KEY") {
			err = f.addKey(block, password)
		} else {
			err = f.add(block.Bytes, password) // Windows labels a .p7b as CERTIFICATE
		}
		if err != nil {
			return nil, err
		}
	}
	return f, nil
}

func (f *file) addKey(block *pem.Block, password string) (err error) {
	var key any
	switch block.Type {
	case "RSA PRIVATE KEY":
		key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
	case "ENCRYPTED PRIVATE KEY":
		key, err = pkcs8.ParsePKCS8PrivateKey(block.Bytes, []byte(password))
	default:
		key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
	}
	if err != nil {
		return errors.New("has a private key that cannot be read; check its password, or convert it with openssl pkey")
	}
	f.keys = append(f.keys, key)
	return nil
}

// add reads a certificate, a .p7b or a .pfx.
func (f *file) add(der []byte, password string) error {
	c, notCertificate := x509.ParseCertificate(der)
	if notCertificate == nil {
		f.certificates = append(f.certificates, c)
		return nil
	}
	if m, err := cms.ParseBytes(der); err == nil {
		all, err := m.Certificates()
		f.certificates = append(f.certificates, all...)
		return err
	}
	key, c, chain, err := pkcs12.DecodeChain(der, password)
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return errors.New("is a .pfx file whose password is missing or wrong")
	}
	if err != nil {
		return fmt.Errorf("cannot be read as a certificate (%v), a .p7b or a .pfx (%.80v); convert it to PEM", notCertificate, err)
	}
	f.keys = append(f.keys, key)
	f.certificates = append(append(f.certificates, c), chain...)
	return nil
}
