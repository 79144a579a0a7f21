package cms

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto"
	"crypto/cipher"
	"crypto/rand"
	"crypto/rsa"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
)

const (
	// maxGCMBytes limits AES-GCM, which Go's crypto can only decrypt in memory.
	maxGCMBytes        = 64 << 20
	defaultGCMTagBytes = 12
)

// ErrDecrypt is the only error of [Message.Decrypt] that depends on a key or on the plaintext. A
// sender that can tell it from a later error about the plaintext can decrypt other messages.
var ErrDecrypt = errors.New("the content cannot be decrypted")

// Recipient returns the first of the identities for which the message is encrypted.
func (m *Message) Recipient(identities []Identity) (Identity, error) {
	for _, id := range identities {
		if m.recipientInfo(id).exists() {
			return id, nil
		}
	}
	first := m.body.find(tagSet).find(tagSequence)
	if !first.exists() {
		return Identity{}, errors.New("the message is not encrypted for an RSA certificate")
	}
	return Identity{}, certificateID{first.child(1)}.unknown()
}

func (m *Message) recipientInfo(id Identity) element {
	for _, info := range m.body.find(tagSet).children {
		if info.tag == tagSequence && (certificateID{info.child(1)}).matches(id.Certificate) {
			return info
		}
	}
	return element{}
}

// Decrypt writes the content of an encrypted message. After an error, the output must be discarded.
func (m *Message) Decrypt(w io.Writer, id Identity) error {
	encrypted := m.body.find(tagSequence)
	oid := encrypted.child(1).child(0).oid()
	algorithm, known := ciphers[Cipher(oid)]
	if !known {
		return unsupported("cipher", oid)
	}
	key, err := unwrapKey(m.recipientInfo(id), id, algorithm.keyBytes)
	if err != nil {
		return err
	}
	block, err := algorithm.newBlock(key)
	if err != nil {
		return err
	}
	parameters := encrypted.child(1).child(1)
	content := encrypted.find(tagField0)
	if algorithm.gcm {
		return m.decryptGCM(w, block, parameters, content)
	}
	return decryptCBC(w, block, parameters.bytes(), content)
}

// unwrapKey returns a random key in place of an invalid one, so that the two fail alike (RFC 3218).
func unwrapKey(info element, id Identity, size int) ([]byte, error) {
	private, ok := id.Key.(*rsa.PrivateKey)
	if !ok {
		return nil, errors.New("decryption needs an RSA key")
	}
	var options crypto.DecrypterOpts
	var err error
	switch oid := info.child(2).child(0).oid(); oid {
	case oidRSA:
		options = &rsa.PKCS1v15DecryptOptions{SessionKeyLen: size} //nolint:staticcheck // most partners send it
	case oidOAEP:
		options, err = oaepOptions(info.child(2).child(1))
	default:
		err = unsupported("key encryption", oid)
	}
	if err != nil {
		return nil, err
	}
	key, err := private.Decrypt(rand.Reader, info.child(3).bytes(), options)
	if oaep, ok := options.(*rsa.OAEPOptions); ok && err != nil {
		oaep.MGFHash = oaep.Hash // smallstep/pkcs7 uses this hash without declaring it
		key, err = private.Decrypt(rand.Reader, info.child(3).bytes(), oaep)
	}
	if err != nil || len(key) != size {
		key = randomBytes(size)
	}
	return key, nil
}

func oaepOptions(parameters element) (*rsa.OAEPOptions, error) {
	options := &rsa.OAEPOptions{Hash: crypto.SHA1, MGFHash: crypto.SHA1}
	options.Label = parameters.find(tagField2).child(0).child(1).bytes()
	var hashErr, maskErr error
	if hash := parameters.find(tagField0).child(0); hash.exists() {
		options.Hash, hashErr = hashOf(hash)
	}
	if mask := parameters.find(tagField1).child(0).child(1); mask.tag == tagSequence {
		options.MGFHash, maskErr = hashOf(mask)
	}
	return options, cmp.Or(hashErr, maskErr)
}

func decryptCBC(w io.Writer, block cipher.Block, iv []byte, content element) error {
	if len(iv) != block.BlockSize() {
		return ErrMalformed
	}
	mode := cipher.NewCBCDecrypter(block, iv)
	r := bufio.NewReader(content.open())
	buffer := make([]byte, min(content.end-content.start, bufferBytes))
	for {
		n, err := io.ReadFull(r, buffer)
		if err == nil {
			_, err = r.Peek(1)
		}
		last := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !last {
			return err
		}
		if n == 0 || n%len(iv) != 0 {
			return ErrMalformed
		}
		chunk := buffer[:n]
		mode.CryptBlocks(chunk, chunk)
		if last {
			return writeUnpadded(w, chunk, len(iv))
		}
		if _, err := w.Write(chunk); err != nil {
			return err
		}
	}
}

// writeUnpadded does the same work whether or not the padding is valid.
func writeUnpadded(w io.Writer, chunk []byte, blockSize int) error {
	padding := 0
	for n := 1; n <= blockSize; n++ {
		padding += n * subtle.ConstantTimeCompare(chunk[len(chunk)-n:], paddingOf(n))
	}
	if _, err := w.Write(chunk[:len(chunk)-padding]); err != nil {
		return err
	}
	if padding == 0 {
		return ErrDecrypt
	}
	return nil
}

// decryptGCM reads AuthEnvelopedData (RFC 5083), and EnvelopedData whose content ends with the tag.
func (m *Message) decryptGCM(w io.Writer, block cipher.Block, parameters, content element) error {
	size := content.end - content.start
	if size > maxGCMBytes {
		return fmt.Errorf("AES-GCM is limited to %d MiB; use AES-CBC for larger messages", maxGCMBytes>>20)
	}
	if parameters.tag == tagSequence&^constructed { // smallstep/pkcs7 wraps them once more
		inner := parameters.bytes()
		parameters, _ = parseBER(io.NewSectionReader(bytes.NewReader(inner), 0, int64(len(inner)))) // the nonce is checked below
	}
	nonce := parameters.child(0).bytes()
	tag := m.body.find(tagOctets).bytes()
	tagBytes := len(tag)
	var attributes []byte
	if tagBytes > 0 {
		attributes = retag(tagSet, m.body.find(tagField1).encoding())
	} else if declared := parameters.child(1).bytes(); len(declared) == 1 {
		tagBytes = int(declared[0])
	}
	aead, err := cipher.NewGCMWithTagSize(block, cmp.Or(tagBytes, defaultGCMTagBytes))
	if err != nil || len(nonce) != aead.NonceSize() {
		return errors.New("AES-GCM needs a nonce of 12 bytes and a tag of 12 to 16 bytes")
	}
	sealed := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	if _, err := sealed.ReadFrom(content.open()); err != nil {
		return err
	}
	sealed.Write(tag)
	plain, err := aead.Open(sealed.Bytes()[:0], nonce, sealed.Bytes(), attributes)
	if err != nil {
		return ErrDecrypt
	}
	_, err = w.Write(plain)
	return err
}
