package main

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestEveryCombinationKeepsTheContent(t *testing.T) {
	t.Parallel()
	for _, sign := range []string{"sha-512", none} {
		for _, encrypt := range []string{"3des", none} {
			for _, compress := range []bool{false, true} {
				port := tree{"sign": sign, "encrypt": encrypt, "compress": compress, "subject": "Ordre {{filename}}"}
				r := start(t, setup{port: port, partner: tree{"allow_unsigned": sign == none, "allow_unencrypted": encrypt == none}})
				for _, content := range []string{"", document, strings.Repeat("x", 100_000) + document} {
					got, err := r.exchange(content, sdk.Accepted)
					if c := got.Context; err != nil || c[fromProperty] != "ACME Inc" || c[nameProperty] != "å 1.edi" || c[subjectProperty] != "Ordre å 1.edi" {
						t.Errorf("%v: got %v, %v", port, c, err)
					}
				}
			}
		}
	}
}

func TestRepeatHasTheSameKeyAndFingerprint(t *testing.T) {
	t.Parallel()
	first := must(start(t, setup{}).exchange(document, sdk.Accepted))
	r := start(t, setup{port: tree{"compress": true}})
	repeat, other := must(r.exchange(document, sdk.Accepted)), must(r.exchange("other", sdk.Accepted))
	if repeat.Key != first.Key || repeat.Fingerprint != first.Fingerprint || other.Fingerprint == first.Fingerprint || first.Remember != 5*24*time.Hour {
		t.Errorf("got %+v, then %+v and %+v", first, repeat, other)
	}
}

func TestLocationAnswersToEachOfItsNames(t *testing.T) {
	t.Parallel()
	requestKeys := map[string]bool{}
	for _, name := range []string{"SHOP", "OUTLET"} {
		r := start(t, setup{location: tree{"other_ids": []string{"OUTLET"}}, port: tree{"partner": tree{"id": name, "certificates": shop().crt}}})
		got, err := r.exchange(document, sdk.Accepted)
		if err != nil || got.Context[toProperty] != name || requestKeys[got.Key] {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
		requestKeys[got.Key] = true
	}
	wantError(t, start(t, setup{location: tree{"id": "STORE", "other_ids": []string{"OUTLET"}}}).send(document), true, unknownPartner)
}

func TestOnlyAnAcceptedMessageGetsAPositiveMDN(t *testing.T) {
	t.Parallel()
	for outcome, want := range map[sdk.Outcome]string{sdk.Rejected: "was rejected", sdk.Conflict: "already used", sdk.Unavailable: "503", sdk.Undecided: "504"} {
		_, err := start(t, setup{}).exchange(document, outcome)
		wantError(t, err, outcome == sdk.Rejected || outcome == sdk.Conflict, want)
		if strings.Contains(err.Error(), "internal-host") {
			t.Errorf("the partner learned the reason: %v", err)
		}
	}
}

// A message that reached the runtime would get no answer, and fail the test.
func TestRefusalsNameTheRemedy(t *testing.T) {
	t.Parallel()
	plain, lax := tree{"encrypt": none}, tree{"allow_unencrypted": true}
	for want, s := range map[string]setup{
		`must know us as "acme inc"`:        {port: tree{"id": "acme inc"}},
		`and itself as "SHOP"`:              {location: tree{"id": "STORE"}},
		"must be encrypted":                 {port: plain},
		"must be signed":                    {port: tree{"encrypt": none, "sign": none}, partner: lax},
		`certificate \"CN=renewed\"`:        {location: tree{"identity": renewed().pem}},
		`have our certificate "CN=renewed"`: {port: tree{"encrypt": none, "identity": renewed().pem}, partner: lax},
		integrityCheckFailed:                {port: plain, partner: lax, request: replace("ISA", "isa")},
		"limit of 1024 bytes":               {location: tree{"max_size": 1024}},
		decompressionFailed:                 {location: tree{"max_size": 4000}, port: tree{"encrypt": none, "compress": true}, partner: lax},
		"Message-ID headers":                {request: setHeader("Message-ID", "<>")},
	} {
		wantError(t, start(t, s).send(strings.Repeat(document, 500)), true, want)
	}
}

// Decompressing the message would exceed max_size, and give another refusal.
func TestMissingEncryptionIsRefusedBeforeDecompression(t *testing.T) {
	t.Parallel()
	r := start(t, setup{location: tree{"max_size": 4000}, port: tree{"sign": none, "encrypt": none, "compress": true}})
	wantError(t, r.send(strings.Repeat("x", 100_000)), true, "must be encrypted")
}

func TestFailuresInsideEncryptionLookAlike(t *testing.T) {
	t.Parallel()
	flip := func(offset int) func(http.Header, []byte) []byte {
		return func(_ http.Header, body []byte) []byte {
			body[(len(body)+offset)%len(body)] ^= 0x40
			return body
		}
	}
	extend := func(_ http.Header, body []byte) []byte {
		var plain, longer bytes.Buffer
		must(0, must(cms.ParseBytes(body)).Decrypt(&plain, shop().Identity))
		plain.WriteString("another block")
		must(0, cms.AES256CBC.Encrypt(&longer, &plain, int64(plain.Len()), []*x509.Certificate{shop().Certificate}))
		return longer.Bytes()
	}
	want := start(t, setup{port: tree{"sign": none}}).send(document)
	wantError(t, want, true, decryptionFailed)
	for _, s := range []setup{
		{request: flip(200)}, // the key
		{request: flip(700)}, // the signed content
		{request: flip(-17)}, // the padding
		{request: extend},
		{partner: tree{"certificates": renewed().crt}},
	} {
		wantError(t, start(t, s).send(document), true, want.Error())
	}
}

func TestSignedFileInsideASignatureIsTheDocument(t *testing.T) {
	t.Parallel()
	file := mailtest.Signed("invoice")
	signed, _, err := smime.Sign(smime.NewEntity("application/pkcs7-mime", "attachment", smime.Text(file)), acme().Identity, crypto.SHA256, defaultAlgorithm)
	var scratch smime.Scratch
	defer scratch.Close()
	m, err := scratch.Unpack(must(signed, err), smime.Keys{Trusted: []*x509.Certificate{acme().Certificate}}, 1<<16)
	if err != nil || m.Signer == nil || string(read(m.Payload.Body)) != file {
		t.Errorf("got %+v, %v", m, err)
	}
}

func FuzzUnpack(f *testing.F) {
	var seeds smime.Scratch
	defer seeds.Close()
	signed, _, err := smime.Sign(smime.NewEntity("text/plain", "inline", smime.Text(document)), acme().Identity, crypto.SHA256, defaultAlgorithm)
	for _, e := range []smime.Entity{must(signed, err), must(seeds.Compress(signed))} {
		f.Add(e.Header.Get("Content-Type"), read(e.Body))
	}
	receipt := must(mdn{originalID: "<1>", disposition: processed}.pack(envelope{}, nil))
	f.Add(receipt.header.Get("Content-Type"), read(receipt.body))
	f.Fuzz(func(t *testing.T, header string, body []byte) {
		var scratch smime.Scratch
		defer scratch.Close()
		h := http.Header{"Content-Type": {header}, "As2-From": {header}, "Disposition-Notification-Options": {header}}
		parseEnvelope(h)
		entity := smime.FromHTTP(h, smime.Text(body))
		parseMDN(entity, &scratch)
		m, err := scratch.Unpack(entity, smime.Keys{Trusted: []*x509.Certificate{acme().Certificate}}, 1<<16)
		if err == nil && m.Signer != nil && string(must(io.ReadAll(m.Payload.Body))) != document {
			t.Error("verified a document that was never signed")
		}
	})
}
