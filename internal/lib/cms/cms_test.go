package cms

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/smallstep/pkcs7"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
)

var (
	sample         = bytes.Repeat([]byte("a\nb\r\n\x00\x00\xff-"), 9000)
	writtenCiphers = []Cipher{AES128CBC, AES192CBC, AES256CBC, TripleDES}
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func identityOf(pem []byte) Identity {
	pair := must(tls.X509KeyPair(pem, pem))
	return Identity{pair.Leaf, pair.PrivateKey.(crypto.Signer)}
}

func newIdentity() Identity {
	pem, _, err := certificates.NewIdentity("acme", time.Now().Add(time.Hour))
	return identityOf(must(pem, err))
}

func (id Identity) list() []*x509.Certificate { return []*x509.Certificate{id.Certificate} }

func encrypted(c Cipher, content []byte, id Identity) []byte {
	var b bytes.Buffer
	err := c.Encrypt(&b, bytes.NewReader(content), int64(len(content)), id.list())
	return must(b.Bytes(), err)
}

func compressed(content []byte) []byte {
	var rest bytes.Buffer
	start := must(Compress(&rest, bytes.NewReader(content)))
	return append(start, rest.Bytes()...)
}

// open returns the content of any kind of message.
func open(data []byte, id Identity) ([]byte, error) {
	m, err := ParseBytes(data)
	if err != nil {
		return nil, err
	}
	var content bytes.Buffer
	switch m.Kind {
	case Signed:
		m.Certificates()
		_, err = m.Verify(io.TeeReader(m.Content(), &content), id.list())
	case Encrypted:
		if _, err = m.Recipient([]Identity{id}); err == nil {
			err = m.Decrypt(&content, id)
		}
	case Compressed:
		err = m.Decompress(&content, int64(len(sample)))
	}
	return content.Bytes(), err
}

func wantContent(t *testing.T, name any, data []byte, id Identity, want []byte) {
	t.Helper()
	if got, err := open(data, id); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%v: got %d bytes and %v, want %d bytes", name, len(got), err, len(want))
	}
}

func TestSizesAroundBlocksAndBuffers(t *testing.T) {
	id := newIdentity()
	for _, size := range []int{0, 1, 15, 16, 127, 128, bufferBytes - 1, bufferBytes, bufferBytes + 1} {
		content := sample[:size]
		wantContent(t, "signed", must(id.SignAttached(crypto.SHA256, content)), id, content)
		wantContent(t, "compressed", compressed(content), id, content)
		for _, c := range writtenCiphers {
			wantContent(t, c, encrypted(c, content, id), id, content)
		}
	}
}

func TestOpenSSL(t *testing.T) {
	if _, err := exec.LookPath("openssl"); err != nil || testing.Short() {
		t.Skip("needs openssl, and does not run with -short")
	}
	dir := t.TempDir()
	openssl := func(args string, input []byte) []byte {
		cmd := exec.Command("openssl", strings.Fields(args)...)
		var log bytes.Buffer
		cmd.Dir, cmd.Stdin, cmd.Stderr = dir, bytes.NewReader(input), &log
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("openssl %s: %v: %s", args, err, &log)
		}
		return out
	}
	create := func(name, key string) Identity {
		pem := openssl("req -x509 -nodes -subj /CN=acme -keyout - -newkey "+key, nil)
		return identityOf(must(pem, os.WriteFile(filepath.Join(dir, name), pem, 0o600)))
	}
	id, ec := create("rsa", "rsa:2048"), create("ec", "ec -pkeyopt ec_paramgen_curve:P-256")
	const sign, encrypt = "-sign -nodetach -signer rsa ", "-encrypt -recip rsa "
	const oaep = encrypt + "-aes256 -keyopt rsa_padding_mode:oaep "
	for _, form := range []string{"cms -binary -outform DER ", "cms -binary -outform DER -stream -keyid "} {
		for _, args := range []string{
			sign + "-md sha1", sign + "-md sha224", sign + "-md sha384 -noattr", sign + "-md sha512 -nocerts",
			encrypt + "-des3", encrypt + "-aes128", encrypt + "-aes192", encrypt + "-aes-128-gcm", encrypt + "-aes-256-gcm",
			oaep, oaep + "-keyopt rsa_oaep_md:sha256", oaep + "-keyopt rsa_oaep_md:sha512 -keyopt rsa_mgf1_md:sha1 -keyopt rsa_oaep_label:0102",
		} {
			wantContent(t, form+args, openssl(form+args, sample), id, sample)
		}
		wantContent(t, "ECDSA", openssl(form+"-sign -nodetach -signer ec", sample), ec, sample)
	}
	wantContent(t, "PSS", openssl("cms -binary -outform DER "+sign+"-keyopt rsa_padding_mode:pss", sample), id, sample) // OpenSSL cannot stream it
	reads := func(args string, data []byte) {
		if !bytes.Equal(openssl("cms -binary -inform DER "+args, data), sample) {
			t.Errorf("%s: OpenSSL read other content", args)
		}
	}
	for hash := range hashOIDs {
		reads("-verify -CAfile rsa", must(id.SignAttached(hash, sample)))
		reads("-verify -CAfile ec", must(ec.SignAttached(hash, sample)))
	}
	for _, c := range writtenCiphers {
		reads("-decrypt -recip rsa", encrypted(c, sample, id))
	}
}

// The mime step of earlier releases read and wrote its messages with this library.
func TestSmallstep(t *testing.T) {
	id := newIdentity()
	for _, pkcs7.KeyEncryptionAlgorithm = range [][]int{pkcs7.OIDEncryptionAlgorithmRSA, pkcs7.OIDEncryptionAlgorithmRSAESOAEP} {
		for pkcs7.ContentEncryptionAlgorithm = range pkcs7.EncryptionAlgorithmAES256GCM + 1 {
			wantContent(t, pkcs7.ContentEncryptionAlgorithm, must(pkcs7.Encrypt(sample, id.list())), id, sample)
		}
	}
	theirs := must(pkcs7.NewSignedData(sample))
	must(0, theirs.AddSigner(id.Certificate, id.Key, pkcs7.SignerInfoConfig{}))
	wantContent(t, "signed", must(theirs.Finish()), id, sample)

	ours := must(pkcs7.Parse(must(id.Sign(crypto.SHA256, bytes.NewReader(sample)))))
	ours.Content = sample
	if err := ours.Verify(); err != nil {
		t.Error(err)
	}
	if got, err := must(pkcs7.Parse(encrypted(AES256CBC, sample, id))).Decrypt(id.Certificate, id.Key); !bytes.Equal(got, sample) {
		t.Errorf("the library decrypted %d bytes: %v", len(got), err)
	}
}

func TestRefusals(t *testing.T) {
	id, stranger := newIdentity(), newIdentity()
	signed := must(id.SignAttached(crypto.SHA256, []byte("pay 1")))
	badPadding := encrypted(AES256CBC, sample[:32], id)
	badPadding[len(badPadding)-17] ^= 0x40
	for name, c := range map[string]struct {
		data []byte
		want error
	}{
		"changed content": {bytes.Replace(signed, []byte("pay 1"), []byte("pay 9"), 1), ErrSignature},
		"another key":     {must(Identity{id.Certificate, stranger.Key}.SignAttached(crypto.SHA256, sample)), ErrSignature},
		"bad padding":     {badPadding, ErrDecrypt},
		"too large":       {compressed(make([]byte, len(sample)+1)), ErrTooLarge},
		"truncated":       {signed[:len(signed)-1], ErrMalformed},
		"too deep":        {encodeMessage(oidSigned, 0, bytes.Repeat([]byte("\x30\x80"), 40), make([]byte, 80), encodeSet()), ErrMalformed},
		"too wide":        {encodeMessage(oidSigned, 0, bytes.Repeat(null, maxElements+2), encodeSet()), ErrMalformed},
	} {
		if _, err := open(c.data, id); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
	for _, data := range [][]byte{signed, encrypted(AES256CBC, sample, id)} {
		if _, err := open(data, stranger); !errors.As(err, new(*UnknownCertificateError)) {
			t.Errorf("got %v, want an unknown certificate", err)
		}
	}
}

func FuzzOpen(f *testing.F) {
	id := newIdentity()
	id.Certificate.SerialNumber.SetInt64(1) // each fuzzing process has its own key, and must match the seeds
	f.Add(must(id.SignAttached(crypto.SHA256, []byte("pay 1"))))
	f.Add(encrypted(AES128CBC, sample[:40], id))
	f.Add(compressed(sample[:40]))
	pkcs7.ContentEncryptionAlgorithm = pkcs7.EncryptionAlgorithmAES128GCM
	pkcs7.KeyEncryptionAlgorithm = pkcs7.OIDEncryptionAlgorithmRSAESOAEP
	f.Add(must(pkcs7.Encrypt(sample[:40], id.list())))
	f.Fuzz(func(t *testing.T, data []byte) {
		content, err := open(data, id)
		if err == nil && must(ParseBytes(data)).Kind == Signed && string(content) != "pay 1" {
			t.Errorf("verified %q, which was never signed", content)
		}
	})
}
