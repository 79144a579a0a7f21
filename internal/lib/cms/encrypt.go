package cms

import (
	"bytes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"fmt"
	"io"
	"math/bits"
)

// Encrypt writes a message that each of the recipients can decrypt. content must have size bytes.
// The recipients keep their order, because some programs try only the first.
func (c Cipher) Encrypt(w io.Writer, content io.Reader, size int64, recipients []*x509.Certificate) error {
	key := c.newKey()
	block, err := ciphers[c].newBlock(key)
	if err != nil {
		return err
	}
	var infos [][]byte
	for _, recipient := range recipients {
		info, err := encodeRecipient(recipient, key)
		if err != nil {
			return err
		}
		infos = append(infos, info)
	}
	iv := randomBytes(block.BlockSize())
	padding := len(iv) - int(size%int64(len(iv)))
	left := size + int64(padding)
	algorithm := encodeAlgorithm(string(c), encode(tagOctets, iv))
	encrypted := encodeStart(tagSequence, left, encodeOID(oidData), algorithm, encodeStart(tagBytes0, left))
	if _, err := w.Write(encodeMessage(oidEnveloped, left, marshal(0), encode(tagSet, infos...), encrypted)); err != nil {
		return err
	}

	padded := io.MultiReader(io.LimitReader(content, size), bytes.NewReader(paddingOf(padding)))
	mode := cipher.NewCBCEncrypter(block, iv)
	buffer := make([]byte, min(left, bufferBytes))
	for ; left > 0; left -= bufferBytes {
		chunk := buffer[:min(left, bufferBytes)]
		if _, err := io.ReadFull(padded, chunk); err != nil {
			return err
		}
		mode.CryptBlocks(chunk, chunk)
		if _, err := w.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}

func (c Cipher) newKey() []byte {
	key := randomBytes(ciphers[c].keyBytes)
	if c == TripleDES { // each byte must have odd parity (RFC 3370, 4.2.1)
		for i, b := range key {
			key[i] ^= byte(1 - bits.OnesCount8(b)%2)
		}
	}
	return key
}

func encodeRecipient(c *x509.Certificate, key []byte) ([]byte, error) {
	public, ok := c.PublicKey.(*rsa.PublicKey)
	if !ok {
		return nil, fmt.Errorf("certificate %q has no RSA key", c.Subject)
	}
	wrapped, err := rsa.EncryptPKCS1v15(rand.Reader, public, key) //nolint:staticcheck // many partners cannot read OAEP
	if err != nil {
		return nil, err
	}
	return encode(tagSequence, marshal(0), encodeCertificateID(c), encodeAlgorithm(oidRSA, null), encode(tagOctets, wrapped)), nil
}

func paddingOf(n int) []byte { return bytes.Repeat([]byte{byte(n)}, n) }

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.Read(b)
	return b
}
