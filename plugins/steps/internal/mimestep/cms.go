package mimestep

import (
	"bytes"
	"crypto"
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
)

// maxSecuredBytes limits S/MIME messages, which the step holds in memory.
const maxSecuredBytes = 64 << 20

// securedCopies is roughly how many copies of such a message are in memory at a time.
const securedCopies = 6

var errTooLarge = fmt.Errorf("the message exceeds the S/MIME limit of %d MiB; use the pgp step for large files", maxSecuredBytes>>20)

func (k keys) identity() cms.Identity {
	return cms.Identity{Certificate: k.own.Leaf, Key: k.own.PrivateKey.(crypto.Signer)}
}

func (k keys) sign(content []byte, detached bool) ([]byte, error) {
	if err := checkValidity(k.own.Leaf); err != nil {
		return nil, err
	}
	if detached {
		return k.identity().Sign(crypto.SHA256, bytes.NewReader(content))
	}
	return k.identity().SignAttached(crypto.SHA256, content)
}

// verify returns the signer's subject.
func (k keys) verify(m *cms.Message, content []byte) (string, error) {
	signature, err := m.Verify(bytes.NewReader(content), k.partners)
	if unknown, ok := errors.AsType[*cms.UnknownCertificateError](err); ok {
		return "", fmt.Errorf("the message has an unknown signer (%s); add the sender's certificate to partner_certificates", unknown.Name)
	}
	if errors.Is(err, cms.ErrSignature) {
		return "", fmt.Errorf("%w; the message may have been changed in transit", err)
	}
	if err != nil {
		return "", err
	}
	return signature.Signer.Subject.String(), checkValidity(signature.Signer)
}

func (k keys) encrypt(content []byte) ([]byte, error) {
	if err := checkValidity(k.partners...); err != nil {
		return nil, err
	}
	var encrypted bytes.Buffer
	err := cms.AES256CBC.Encrypt(&encrypted, bytes.NewReader(content), int64(len(content)), k.partners)
	return encrypted.Bytes(), err
}

func (k keys) decrypt(m *cms.Message) ([]byte, error) {
	if k.own.Leaf == nil {
		return nil, errors.New("the message is encrypted; set identity")
	}
	content := bytes.NewBuffer(make([]byte, 0, m.Size))
	err := m.Decrypt(content, k.identity())
	return content.Bytes(), err
}

func parseCMS(r io.Reader) (*cms.Message, error) {
	data, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	return cms.ParseBytes(data)
}
