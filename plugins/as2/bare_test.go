package main

import (
	"bytes"
	"crypto"
	"crypto/sha512"
	"crypto/x509"
	"net/http"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/sdk"
)

func encryptForShop(content string) []byte {
	var data bytes.Buffer
	must(0, cms.AES256CBC.Encrypt(&data, strings.NewReader(content), int64(len(content)), []*x509.Certificate{shop().Certificate}))
	return data.Bytes()
}

// wantInEveryLayer checks the document that remains of content inside each kind of layer.
func wantInEveryLayer(t *testing.T, content, want string) {
	t.Helper()
	var scratch smime.Scratch
	defer scratch.Close()
	inner := smime.Entity{Whole: smime.Text(content)}
	signed, _, err := smime.Sign(inner, acme().Identity, crypto.SHA256, defaultAlgorithm)
	keys := smime.Keys{Own: []cms.Identity{shop().Identity}, Trusted: []*x509.Certificate{acme().Certificate}}
	for layer, e := range map[cms.Kind]smime.Entity{
		cms.Signed:     must(signed, err),
		cms.Compressed: must(scratch.Compress(inner)),
		cms.Encrypted:  smime.NewEntity("application/pkcs7-mime", "attachment", smime.Text(encryptForShop(content))),
	} {
		m, err := scratch.Unpack(e, keys, 1<<20)
		if err != nil {
			t.Errorf("%s %.60q: %v", layer, content, err)
		} else if got := string(read(m.Payload.Body)); got != want || string(read(m.Content)) != content {
			t.Errorf("%s %.60q: got %.60q, and a MIC of %.60q", layer, content, got, read(m.Content))
		}
	}
}

func TestDocumentWithoutAMIMEHeaderArrivesWhole(t *testing.T) {
	t.Parallel()
	for _, content := range []string{
		"ISA*00*:~IEA*1~",
		"ISA*00*:~IEA*1~\n\nISA*00*:~IEA*2~\n",
		"ISA\x1d00\x1d\x1f\x1cIEA\x1d1\x1c\r\n\r\n",
		"UNA:+.? '\r\n\r\nUNB+UNOC:3+M\xfcller'",
		"<a:order>\nContent-Type: text/plain\n\n</a:order>",
		"Order: 1\nDate: 2026-03-01\n\nOrder: 2\n",
		" indented\n\ntext",
		"%PDF-1.7\n%\xe2\xe3\x00\n\n",
		strings.Repeat("LIN:1'\n", 10_000) + "\nUNZ'",
	} {
		wantInEveryLayer(t, content, content)
	}
}

func TestOnlyTheMIMEHeaderIsRemoved(t *testing.T) {
	t.Parallel()
	const body = "Content-Type: a/b\n\ntext"
	for _, header := range []string{
		"\r\n",
		"content-type : a/b\n\n",
		"\ufeffContent-Type: a/b\r\n\r\n",
		"AS2-From: ACME\r\nContent-Type: a/b;\r\n\tname=c\r\nVendor_Id: 1\r\n\r\n",
		"Content-Disposition: attachment;\r\nfilename=c\r\n\r\n",
		"Subject: two\r\nlines\r\nContent-Transfer-Encoding: binary\r\n\r\n",
	} {
		wantInEveryLayer(t, header+body, body)
	}
}

func TestUnsignedContentIsConfirmedOnlyIfItIsADocument(t *testing.T) {
	t.Parallel()
	sending := func(content string) *rig {
		return start(t, setup{
			partner: tree{"allow_unsigned": true}, port: tree{"mdn": none},
			request: func(http.Header, []byte) []byte { return encryptForShop(content) },
		})
	}
	const orders = "ISA*1~\n\nISA*2~"
	must(sending(orders).exchange(orders, sdk.Accepted))

	noise := sha512.Sum512(nil) // like the result of a wrong key
	for _, content := range []string{
		string(noise[:]) + "\n\n",
		"Content-Type: a/b\nUNB+UNOA:1'\n\nUNB+UNOA:2'",
		"Content-Type: a/b\n",
	} {
		wantError(t, sending(content).send(document), true, "400")
	}
}

func TestBase64LinesMayEndWithBlanks(t *testing.T) {
	t.Parallel()
	wantInEveryLayer(t, "Content-Transfer-Encoding: base64\r\n\r\nSVNB \r\nKjF+\t\r\nfg=="+strings.Repeat(" ", 5000)+"\r\n", "ISA*1~~")
}
