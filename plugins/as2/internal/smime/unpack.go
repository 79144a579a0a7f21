package smime

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
)

// maxTrailingSpace limits the white space after a layer.
const maxTrailingSpace = 256

// Keys holds what is needed to unpack the messages of one partner.
type Keys struct {
	Own     []cms.Identity
	Trusted []*x509.Certificate
	// AllowExpired accepts a signature that was made after its certificate had expired.
	AllowExpired bool
	// RequireEncryption refuses any other outermost layer before it is opened.
	RequireEncryption bool
}

// ErrUnencrypted is the result of [Keys.RequireEncryption].
var ErrUnencrypted = errors.New("the message is not encrypted")

// Unpacked is a message without its layers. After an error, it describes how far Unpack got.
type Unpacked struct {
	// Payload is the innermost entity. Its body is decoded.
	Payload Entity
	// Layers lists the layers, outermost first.
	Layers []cms.Kind
	// Recipient is the identity that has decrypted the message, or nil. If it is set, an error
	// depends on the plaintext, and must not be shown to the sender.
	Recipient *cms.Identity
	Evidence
}

// Unpack removes all layers of a message, and verifies its signature if it has one. limit is the
// maximum size after decompression. The result is never nil.
func (s *Scratch) Unpack(e Entity, keys Keys, limit int64) (*Unpacked, error) {
	u := &unpacker{scratch: s, keys: keys, limit: limit}
	err := u.unpack(e)
	return &u.Unpacked, cmp.Or(u.damaged, err)
}

type unpacker struct {
	Unpacked
	scratch *Scratch
	keys    Keys
	limit   int64
	// damaged is reported only at the end, because a quicker answer would reveal bad padding.
	damaged error
}

func (u *unpacker) unpack(e Entity) error {
	for {
		var inner *io.SectionReader
		var err error
		switch e.Header.MediaType() {
		case "multipart/signed":
			inner, err = u.openDetached(e)
		case "application/pkcs7-mime", "application/x-pkcs7-mime":
			inner, err = u.openCMS(e)
		}
		if err != nil {
			return err
		}
		if inner == nil { // e is the document
			u.Content = cmp.Or(u.Content, e.Whole)
			u.Payload = e
			u.Payload.Body, err = u.scratch.Decode(e)
			return err
		}
		if e, err = parseEntity(inner); err != nil {
			return err
		}
		if u.Layers[len(u.Layers)-1] == cms.Encrypted {
			if err := checkPlaintext(e); err != nil {
				return err
			}
		}
	}
}

// enter records a layer. rest is the input after it.
func (u *unpacker) enter(layer cms.Kind, rest *io.SectionReader) error {
	if slices.Contains(u.Layers, layer) {
		return fmt.Errorf("the message is %s twice", layer)
	}
	// Anyone could sign ciphertext that they have intercepted.
	if layer == cms.Encrypted && len(u.Layers) > 0 {
		return errors.New("encryption must be the outermost layer")
	}
	if u.keys.RequireEncryption && len(u.Layers) == 0 && layer != cms.Encrypted {
		return ErrUnencrypted
	}
	u.Layers = append(u.Layers, layer)
	if u.Recipient == nil {
		return nil
	}
	// If blocks could be appended to an intercepted message, its acceptance would reveal their padding.
	trailing, err := io.ReadAll(io.LimitReader(rest, maxTrailingSpace+1))
	if len(trailing) > maxTrailingSpace || len(bytes.TrimSpace(trailing)) > 0 {
		return fmt.Errorf("other data follows the %s content", layer)
	}
	return err
}

func (u *unpacker) parseCMS(e Entity) (*cms.Message, *io.SectionReader, error) {
	// The first byte is more reliable than the headers: it is "0" in binary, and "M" in Base64.
	data := e.Body
	var first [1]byte
	if n, _ := data.ReadAt(first[:], 0); n == 1 && first[0] != '0' {
		var err error
		if data, err = u.scratch.decodeBase64(data); err != nil {
			return nil, nil, err
		}
	}
	m, err := cms.Parse(data)
	return m, data, err
}

func (u *unpacker) openDetached(e Entity) (*io.SectionReader, error) {
	members, epilogue, err := e.Parts()
	if err != nil {
		return nil, err
	}
	if err := u.enter(cms.Signed, epilogue); err != nil {
		return nil, err
	}
	if len(members) != 2 {
		return nil, errors.New("multipart/signed must have two parts")
	}
	m, data, err := u.parseCMS(members[1])
	if err != nil {
		return nil, err
	}
	content := members[0].Whole
	err = u.verify(m, data, content)
	if !errors.Is(err, cms.ErrSignature) || members[0].transferEncoding() == "binary" {
		return content, err
	}
	// Java programs send text as it is, but sign it with CRLF.
	signed, err := u.scratch.canonical(content)
	if err != nil {
		return nil, err
	}
	return content, u.verify(m, data, signed)
}

func (u *unpacker) verify(m *cms.Message, data, content *io.SectionReader) error {
	signature, err := m.Verify(Open(content), u.keys.Trusted)
	if u.keys.AllowExpired && errors.As(err, new(cms.ExpiredError)) {
		err = nil
	}
	if err == nil {
		u.Evidence = Evidence{content, data, signature}
	}
	return err
}

// openCMS returns nil if e is not a layer, but a document such as a .p7m file.
func (u *unpacker) openCMS(e Entity) (*io.SectionReader, error) {
	m, data, err := u.parseCMS(e)
	if err != nil {
		return nil, err
	}
	// AS2 applies each layer once, so a second one inside the verified signature is the document's own.
	if u.Signer != nil && m.Kind != cms.Compressed && slices.Contains(u.Layers, m.Kind) {
		return nil, nil
	}
	if err := u.enter(m.Kind, slice(data, m.Size, data.Size())); err != nil {
		return nil, err
	}
	switch m.Kind {
	case cms.Encrypted:
		return u.decrypt(m)
	case cms.Compressed:
		return u.scratch.store(func(w io.Writer) error { return m.Decompress(w, u.limit) })
	}
	content, err := u.scratch.Copy(m.Content())
	if err != nil {
		return nil, err
	}
	return content, u.verify(m, data, content)
}

func (u *unpacker) decrypt(m *cms.Message) (*io.SectionReader, error) {
	id, err := m.Recipient(u.keys.Own)
	if err != nil {
		return nil, err
	}
	plain, err := u.scratch.store(func(w io.Writer) error { return m.Decrypt(w, id) })
	if err != nil && !errors.Is(err, cms.ErrDecrypt) {
		return nil, err
	}
	u.Recipient = &id
	u.damaged = err
	return plain, nil
}
