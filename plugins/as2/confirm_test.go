package main

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/sdk"
)

// rewrite replaces the partner's MDN.
func rewrite(signer *cms.Identity, change func(*mdn)) func(http.Header, []byte) []byte {
	return func(h http.Header, body []byte) []byte {
		receipt := must(parseMDN(smime.FromHTTP(h, smime.Text(body)), new(smime.Scratch)))
		change(&receipt)
		packed := must(receipt.pack(envelope{wantsSignedMDN: true}, signer))
		h.Set("Content-Type", packed.header.Get("Content-Type"))
		return read(packed.body)
	}
}

func TestOnlyAVerifiedMDNConfirmsADelivery(t *testing.T) {
	t.Parallel()
	partner, keep := new(shop().Identity), func(*mdn) {}
	for want, c := range map[string]struct {
		response  func(http.Header, []byte) []byte
		permanent bool
	}{
		"is not an MDN":             {setHeader("Content-Type", "text/html"), false},
		"instead of <m1@fairlead>":  {rewrite(partner, func(m *mdn) { m.originalID = "<other>" }), false},
		"is not signed":             {rewrite(nil, keep), false},
		"partner.next_certificates": {rewrite(new(renewed().Identity), keep), false},
		"cannot be verified":        {replace("was received", "was accepted"), false},
		"differs from":              {rewrite(partner, func(m *mdn) { m.mic = must(computeMIC(smime.Text(document), "sha256")) }), false},
		"has no digest":             {rewrite(partner, func(m *mdn) { m.mic = mic{} }), false},
		"a known Message-ID":        {rewrite(partner, func(m *mdn) { m.mic, m.disposition = mic{}, "processed/Warning: duplicate-document" }), false},
		"refused the message":       {rewrite(partner, func(m *mdn) { m.disposition = "failed/Failure: unsupported format" }), true},
	} {
		r := start(t, setup{response: c.response})
		_, err := r.exchange(document, sdk.Accepted)
		wantError(t, err, c.permanent, want)
		if !c.permanent && want != "is not an MDN" {
			wantError(t, r.send(document), false, want) // a resend would get no answer
		}
	}
	for _, s := range []setup{
		{response: rewrite(partner, func(m *mdn) { m.disposition = "Processed/Warning: duplicate-document" })},
		{port: tree{"mdn": "unsigned"}},
		{port: tree{"mdn": none}},
	} {
		if _, err := start(t, s).exchange(document, sdk.Accepted); err != nil {
			t.Error(err)
		}
	}
}

func TestPositiveMDNWithAnErrorStatusLeavesDoubt(t *testing.T) {
	t.Parallel()
	receipt := must(mdn{originalID: "<m1@fairlead>", disposition: processed}.pack(envelope{}, nil))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", receipt.header.Get("Content-Type"))
		write(w, http.StatusBadRequest, receipt.body)
	}))
	defer server.Close()
	wantError(t, start(t, setup{port: tree{"url": server.URL}}).send(document), false, "probably has")
}

func TestDispositionMayHaveComments(t *testing.T) {
	t.Parallel()
	for disposition, positive := range map[string]bool{
		"processed (comment)": true, "processed (in/out: 1 (of 2))": true, "processed (a)/warning (b): late": true,
		"processed (ok)/error: " + unexpectedError: false, "failed (processed)": false, "processed (/error: x": false,
	} {
		if got := (mdn{disposition: disposition}).isPositive(); got != positive {
			t.Errorf("%q: got positive: %t", disposition, got)
		}
	}
	if got := (mdn{disposition: cannotDecrypt + " (no key)"}).code(); got != decryptionFailed {
		t.Errorf("got the code %q", got)
	}
}

func TestRefusalShowsTheErrorField(t *testing.T) {
	t.Parallel()
	r := start(t, setup{port: tree{"mdn": "unsigned", "id": "stranger"}, response: replace("Reporting-UA:", "Error: mailbox 7 is closed\r\nReporting-UA:")})
	wantError(t, r.send(document), true, "mailbox 7 is closed")
}
