package smime

import (
	"crypto"
	"crypto/x509"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/internal/mimebase64"
)

const signatureHeader = "Content-Type: application/pkcs7-signature; name=smime.p7s; smime-type=signed-data\r\n" +
	"Content-Transfer-Encoding: base64\r\nContent-Disposition: attachment; filename=\"smime.p7s\"\r\n\r\n"

// Evidence is content with all that is needed to verify it again. If the content is unsigned, the
// other fields are zero.
type Evidence struct {
	// Content has the exact bytes that the signature and the digest in a receipt cover.
	Content *io.SectionReader
	// CMS is the encoded signature.
	CMS *io.SectionReader
	cms.Signature
}

// Sign wraps an entity in a multipart/signed. algorithm is the hash's name in the header.
func Sign(e Entity, id cms.Identity, hash crypto.Hash, algorithm string) (Entity, Evidence, error) {
	signature, err := id.Sign(hash, Open(e.Whole))
	if err != nil {
		return Entity{}, Evidence{}, err
	}
	part := mimebase64.Append([]byte(signatureHeader), signature)
	signed := NewMultipart(`multipart/signed; protocol="application/pkcs7-signature"; micalg=`+algorithm, e.Whole, Text(part))
	return signed, Evidence{e.Whole, Text(signature), cms.Signature{Signer: id.Certificate, Hash: hash}}, nil
}

// Compress wraps an entity in compressed data.
func (s *Scratch) Compress(e Entity) (Entity, error) {
	var start []byte
	rest, err := s.store(func(w io.Writer) (err error) {
		start, err = cms.Compress(w, Open(e.Whole))
		return err
	})
	return cmsEntity("compressed-data", "smime.p7z", join(Text(start), rest)), err
}

// Encrypt wraps an entity in enveloped data.
func (s *Scratch) Encrypt(e Entity, cipher cms.Cipher, recipients []*x509.Certificate) (Entity, error) {
	body, err := s.store(func(w io.Writer) error {
		return cipher.Encrypt(w, Open(e.Whole), e.Whole.Size(), recipients)
	})
	return cmsEntity("enveloped-data", "smime.p7m", body), err
}

func cmsEntity(kind, name string, body *io.SectionReader) Entity {
	return NewEntity("application/pkcs7-mime; smime-type="+kind+"; name="+name, "attachment; filename="+name, body)
}
