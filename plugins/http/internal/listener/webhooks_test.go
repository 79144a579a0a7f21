package listener

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/http/internal/webhook"
)

func signedHeaders(scheme, secret, body string, age time.Duration) (pairs []string) {
	key, _ := webhook.Key(scheme, secret)
	h, _ := webhook.Format{Scheme: scheme}.Sign([][]byte{key}, "in-header", time.Now().Add(-age), strings.NewReader(body))
	for name := range h {
		pairs = append(pairs, name, h.Get(name))
	}
	return pairs
}

func TestProvidersAuthenticateAndNameTheirEvents(t *testing.T) {
	t.Parallel()
	const old, current, body = "whsec_b2xk", "whsec_bmV3", `{"data": {"id": "nested"}, "id": "evt", "event_id": "Ev", "pending_webhooks": 2}`
	for scheme, key := range map[string]string{"stripe": "evt", "slack": "Ev", "svix": "in-header"} {
		r := start(t, tree{"auth": scheme, "signature": tree{"tolerance": "1h"}, "callers": []tree{{"name": "a", "secret": old}, {"name": "a", "secret": current}}})
		r.want(<-r.post("/in", body), 401, "invalid_signature")
		r.want(<-r.post("/in", body, signedHeaders(scheme, "whsec_YmFk", body, 0)...), 401, "invalid_signature")
		r.want(<-r.post("/in", body, signedHeaders(scheme, old, body, 2*time.Hour)...), 401, "invalid_timestamp")
		first, again := r.deliver("in", "/in", body, signedHeaders(scheme, old, body, 30*time.Minute)...), body
		if scheme == "stripe" {
			again = strings.Replace(body, "2", "1", 1)
		}
		retry := r.deliver("in", "/in", again, append(signedHeaders(scheme, current, again, 0), "Webhook-Id", "unsigned", "Idempotency-Key", "unsigned")...)
		if first.Key != "key:a/"+key || retry.Key != first.Key || retry.Fingerprint != first.Fingerprint || strings.Contains(fmt.Sprint(first.Context), "signature") {
			t.Errorf("%s: got %+v, then %+v; want the key %s twice", scheme, first, retry, key)
		}
	}
}

func TestAPIKeys(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		in            tree
		query, header string
	}{{tree{}, "", "X-Api-Key"}, {tree{"header": "X-Partner"}, "", "X-Partner"}, {tree{"query": "p"}, "&%70=hush", "Cookie"}} {
		r := start(t, tree{"auth": "api_key", "token_in": c.in, "callers": []tree{{"name": "acme", "token": "hush"}}})
		r.want(<-r.post("/in", ""), 401, "invalid_credentials")
		r.want(<-r.post("/in?p=wrong", "", c.header, "wrong"), 401, "invalid_credentials")
		got := r.deliver("in", "/in?a=1"+c.query, "", c.header, "hush")
		if r.wantCaller(got, "acme"); strings.Contains(fmt.Sprint(got.Context), "hush") || got.Context["http.query"] != "a=1" {
			t.Errorf("%v: got %v", c.in, got.Context)
		}
	}
}

func TestKeyFromTheBody(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"idempotency": tree{"field": "id", "required": true}})
	for _, body := range []string{"", "{}", `{"id": {}}`, `{"id": "é"}`, "text", `{"a": "` + strings.Repeat("x", maxScanned) + `", "id": 1}`} {
		r.want(<-r.post("/in", body), 400, "invalid_key")
	}
	if a, b := r.deliver("in", "/in", `{"id": 7}`), r.deliver("in", "/in", `{"id": 7, "more": 1}`); a.Key != b.Key || a.Fingerprint == b.Fingerprint {
		t.Errorf("got %+v and %+v, want one key with two fingerprints", a, b)
	}
}

const urlEncoded = "application/x-www-form-urlencoded"

var fieldCases = []struct{ contentType, body, path, want string }{
	{urlEncoded, "\ufeff" + ` {"x": {"a": 1}, "a": [0, {"b": 12345678901234567890}]}`, "a/1/b", "12345678901234567890"},
	{"", `{"a": null}`, "a", ""},
	{"", `{"a": "b", "b": "c"}`, "a/b", ""},
	{"", `{"a": 12`, "a", "error"},
	{"", `{"x": 1`, "a", "error"},
	{"", `{"a": true}`, "a", "error"},
	{"", `{"a": -1.50e3, "a": 2`, "a", "-1.50e3"},
	{"", `{"a~1": {"\u0062": "\u0041\/ "}}`, "a~1/b", "A/ "},
	{"", `{"a": {"c": 1}, "b": 2, "x`, "a/b", ""},
	{"", "{\"name\": \"M\xfcller\", \"a\": \"1\"}", "a", "1"},
	{"", "\xff\xfe{\x00\"\x00a\x00\"\x00:\x007\x00}\x00", "a", "7"},
	{"", `<?xml version="1.0" encoding="utf-16"?><!DOCTYPE a SYSTEM "a.dtd"><a><b>1<!-- c -->&amp;2</b><b>3</b>`, "a/b", "1&2"},
	{"", "<?xml version='1.0' encoding='ISO-8859-1'?><a><n>Müller</n><b>1</b></a>", "a/b", "1"},
	{"", "<?xml version='1.0' encoding='ISO-8859-1'?><a><n>\x80</n><b>1</b></a>", "a/b", "1"},
	{"", "<?xml version='1.0' encoding='ISO-8859-1'?><a><\xe4>1</\xe4></a>", "a/ä", "1"},
	{"", "<a><n>M\xfcller</n><b>1</b></a>", "a/b", "1"},
	{"", "<a><b/><b><c>1</c></b></a>", "a/b/c", ""},
	{"", "<?xml version='1.0' encoding='ISO-8859-1'?><s:a xmlns:s='u'><x><b>\xe9</b></x><b> 1<![CDATA[2]]> </b></s:a>", "/a/b", "12"},
	{"", "\xff\xfe<\x00a\x00>\x007\x00<\x00/\x00a\x00>\x00", "a", "7"},
	{"", "<a>text</a>", "a/b", ""},
	{"", "<other/>", "a", ""},
	{"", "<a><b>1</b></a>", "a", "error"},
	{"", "<a>1", "a", "error"},
	{urlEncoded, "x=%zz&a=1%2F2", "a", "1/2"},
	{formType, threeFiles, "batch", "7"},
}

func fieldOf(contentType, text, path string) string {
	in := incoming{Request: &http.Request{Header: http.Header{"Content-Type": {contentType}}}, body: body{size: int64(len(text))}}
	defer in.body.discard()
	in.body.content.Write([]byte(text))
	value, err := in.field(path)
	if err != nil {
		return "error"
	}
	return value
}

func TestField(t *testing.T) {
	for _, c := range fieldCases {
		if got := fieldOf(c.contentType, c.body, c.path); got != c.want {
			t.Errorf("%q: got %q", c, got)
		}
	}
}

func FuzzField(f *testing.F) {
	for _, c := range fieldCases {
		f.Add(c.contentType, c.body, c.path)
	}
	f.Fuzz(func(_ *testing.T, contentType, text, path string) { fieldOf(contentType, text, path) })
}
