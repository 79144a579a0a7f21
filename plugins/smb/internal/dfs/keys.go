package dfs

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"slices"
)

// Offsets in the header of a message, and in the transform header that precedes an encrypted one
// ([MS-SMB2], sections 2.2.1 and 2.2.41).
const (
	flagsAt       = 16
	signatureAt   = 48
	tagAt         = 4
	nonceAt       = 20
	transformSize = 52
)

var transformID = []byte{0xFD, 'S', 'M', 'B'}

var errBadSignature = errors.New("the server's reply has an invalid signature")

// keys signs and encrypts the messages of a session ([MS-SMB2], section 3.1.4).
type keys struct {
	mac func(message []byte) []byte
	// sealer and opener are nil before SMB 3.1.1, because the standard library has no AES-CCM.
	sealer, opener cipher.AEAD
}

func deriveKeys(dialect uint16, session, preauth []byte) (*keys, error) {
	if dialect < dialect300 {
		return &keys{mac: func(message []byte) []byte { return hmacSHA256(session, message)[:aes.BlockSize] }}, nil
	}
	if dialect < dialect311 {
		return &keys{mac: cmac(derive(session, "SMB2AESCMAC", []byte("SmbSign\x00")))}, nil
	}
	sealer, sealErr := cipher.NewGCM(derive(session, "SMBC2SCipherKey", preauth))
	opener, openErr := cipher.NewGCM(derive(session, "SMBS2CCipherKey", preauth))
	return &keys{cmac(derive(session, "SMBSigningKey", preauth)), sealer, opener}, errors.Join(sealErr, openErr)
}

// derive returns AES with a 128-bit key from the counter-mode KDF of NIST SP 800-108.
func derive(session []byte, label string, context []byte) cipher.Block {
	key := hmacSHA256(session, slices.Concat([]byte{0, 0, 0, 1}, []byte(label), []byte{0, 0}, context, []byte{0, 0, 0, 128}))
	block, _ := aes.NewCipher(key[:16]) // fails only for other key sizes
	return block
}

func hmacSHA256(key, message []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(message)
	return h.Sum(nil)
}

// cmac returns AES-CMAC (RFC 4493), which the standard library does not export.
func cmac(block cipher.Block) func(message []byte) []byte {
	zero := make([]byte, aes.BlockSize)
	block.Encrypt(zero, zero)
	complete := double(zero)
	padded := double(complete)
	return func(message []byte) []byte {
		subkey := complete
		if rest := len(message) % aes.BlockSize; rest != 0 || len(message) == 0 {
			subkey, message = padded, slices.Concat(message, []byte{0x80}, make([]byte, aes.BlockSize-rest-1))
		}
		sum := make([]byte, aes.BlockSize)
		for ; len(message) > 0; message = message[aes.BlockSize:] {
			subtle.XORBytes(sum, sum, message[:aes.BlockSize])
			if len(message) == aes.BlockSize {
				subtle.XORBytes(sum, sum, subkey)
			}
			block.Encrypt(sum, sum)
		}
		return sum
	}
}

// double multiplies a block by x in GF(2^128).
func double(block []byte) []byte {
	doubled := make([]byte, len(block))
	var carry byte
	for i, b := range slices.Backward(block) {
		doubled[i], carry = b<<1|carry, b>>7
	}
	doubled[len(block)-1] ^= 0x87 * carry
	return doubled
}

// sign signs a message in place. Its signature must be zero.
func (k *keys) sign(message []byte) {
	message[flagsAt] |= flagSigned
	copy(message[signatureAt:headerSize], k.mac(message))
}

func (k *keys) verify(message []byte) bool {
	unsigned := slices.Clone(message)
	clear(unsigned[signatureAt:headerSize])
	return hmac.Equal(message[signatureAt:headerSize], k.mac(unsigned))
}

func (k *keys) seal(message []byte, sessionID uint64) []byte {
	const encrypted = 1
	var nonce [16]byte
	_, _ = rand.Read(nonce[:k.sealer.NonceSize()]) // never fails
	fields := pack(nonce, uint32(len(message)), uint16(0), uint16(encrypted), sessionID)
	sealed := k.sealer.Seal(nil, nonce[:k.sealer.NonceSize()], message, fields)
	return slices.Concat(transformID, sealed[len(message):], fields, sealed[:len(message)])
}

func isSealed(message []byte) bool { return bytes.HasPrefix(message, transformID) }

func (k *keys) open(sealed []byte) ([]byte, error) {
	if k.opener == nil || len(sealed) < transformSize {
		return nil, errBadMessage
	}
	fields := sealed[nonceAt:transformSize]
	message, err := k.opener.Open(nil, fields[:k.opener.NonceSize()], slices.Concat(sealed[transformSize:], sealed[tagAt:nonceAt]), fields)
	if err != nil {
		return nil, errBadSignature
	}
	return message, nil
}
