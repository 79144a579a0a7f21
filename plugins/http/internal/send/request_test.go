package send

import (
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestRequest(t *testing.T) {
	const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	server := serve(t, nil)
	s := newSink(t, server.URL+"/a%2Fb/{{custom.v}}?q={{custom.v}}", "method", "PUT", "headers", object{"x-name": "<{{custom.v}}>", "Content-Type": "text/csv"})
	expect(t, s, message("order", "custom.v", "é /?&#@", "trace.traceparent", parent, "trace.tracestate", "a=1"), delivered)
	r := server.last()
	const encoded = "%C3%A9%20%2F%3F%26%23%40"
	if r.Method != "PUT" || r.RequestURI != "/a%2Fb/"+encoded+"?q="+encoded || r.body != "order" || len(r.TransferEncoding) > 0 {
		t.Errorf("got %s %s with %q, %v", r.Method, r.RequestURI, r.body, r.TransferEncoding)
	}
	for name, want := range map[string]string{
		"X-Name": "<é /?&#@>", "Content-Type": "text/csv", "Content-Length": "5", "Idempotency-Key": testID, "Traceparent": parent, "Tracestate": "a=1",
	} {
		if got := r.Header.Get(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}

	expect(t, newSink(t, server.URL, "method", "GET", "idempotency_header", "none"), message("x", "trace.traceparent", "a\r\nX: y"), delivered)
	if r := server.last(); r.body != "" || len(r.Header) != 1 {
		t.Errorf("GET has the body %q and the headers %v", r.body, r.Header)
	}
	expect(t, newSink(t, server.URL, "idempotency_header", "X-Request-ID"), message(""), delivered)
	if r := server.last(); r.Header.Get("X-Request-Id") != testID || r.Header.Get("Content-Length") != "0" {
		t.Errorf("an empty message has the headers %v", r.Header)
	}
}

func TestUnsafeValuesAreRefused(t *testing.T) {
	server := serve(t, nil)
	inPath := newSink(t, server.URL+"/orders/{{custom.v}}/lines")
	for _, value := range []string{"", "/", ".", "..", "../admin", `..\admin`, "a/../../admin", "..;x"} {
		expect(t, inPath, message("x", "custom.v", value), permanent, "url: ")
	}
	expect(t, newSink(t, server.URL+"/a/.{{custom.v}}"), message("x", "custom.v", "."), permanent)
	inHeader := newSink(t, server.URL, "headers", object{"X-Name": "{{custom.v}}"})
	for _, value := range []string{"a\r\nX-Admin: 1", "a\nb", "a\x00"} {
		expect(t, inHeader, message("x", "custom.v", value), permanent, "header X-Name")
	}
	expect(t, newSink(t, server.URL, "soap", 1.2), message("x", "http.header.soapaction", `a"; charset="x`), permanent, "SOAP action")
	two := message("x")
	two.Parts = append(two.Parts, sdk.InlinePart("b", "", nil))
	expect(t, newSink(t, server.URL), two, permanent, "2 parts")
	server.wantRequests(t, 0)
}

func FuzzURL(f *testing.F) {
	for _, seed := range []string{"a", "..", "%2e%2e", "@other.example", "//other.example", "?x=1#", "\r\n", "\xff"} {
		f.Add(seed)
	}
	target, err := parseTarget("https://api.example/in/{{custom.v}}/x?q={{custom.v}}")
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, value string) {
		u, err := target.expand(message("", "custom.v", value), time.Time{})
		if err != nil {
			return
		}
		if !target.sameOrigin(u) || !strings.HasPrefix(path.Clean(u.Path), "/in/") || strings.Count(u.EscapedPath(), "/") != 3 ||
			len(u.Query()) != 1 || u.Query().Get("q") != value || u.Fragment != "" {
			t.Errorf("%q became %s", value, u)
		}
	})
}

func TestInvalidProperties(t *testing.T) {
	const url = "https://api.example/CANARY"
	for want, o := range map[string]object{
		"url: must start with":                     settings("api.example/CANARY"),
		"url: has a placeholder in the host":       settings("https://api.example{{custom.v}}/CANARY"),
		"url: must not contain credentials":        settings("https://u:CANARY@api.example/"),
		"url: has an invalid port":                 settings("https://api.example:99999/CANARY"),
		"url: is not a valid URL":                  settings(url + "%zz"),
		"url: has {{ without }}":                   settings(url + "{{"),
		"did you mean {{filename}}":                settings(url + "{{filenam}}"),
		"url: starts with http://":                 settings("http://api.example", "ca_file", "/ca.pem"),
		"headers.host: is set by the adapter":      settings(url, "headers", object{"host": "x"}),
		"headers.X: contains a control character":  settings(url, "headers", object{"X": "CANARY\n"}),
		"headers.Idempotency-Key: carries":         settings(url, "headers", object{"Idempotency-Key": "x"}),
		"headers.Authorization: conflicts":         settings(url, "headers", object{"Authorization": "CANARY"}, "auth", "bearer", "token", "x"),
		"user: has no effect with auth: none":      settings(url, "user", "u"),
		"password: is required with auth: ntlm":    settings(url, "auth", "ntlm", "user", "u"),
		"token: is required":                       settings(url, "auth", "bearer"),
		"token_url: is required":                   settings(url, "auth", "oauth2"),
		"soap: must be 1.1 or 1.2":                 settings(url, "soap", 2),
		"soap_action: has no effect":               settings(url, "soap_action", "a"),
		"client_key: is missing":                   settings(url, "client_certificate", "x"),
		"on_status.retry: 409 is also listed":      settings(url, "on_status", object{"delivered": []int{409}, "retry": []int{409}}),
		"on_status.pause: 5 is not a final status": settings(url, "on_status", object{"pause": []int{5}}),
	} {
		if _, err := decode(o); !strings.Contains(fmt.Sprint(err), want) || strings.Contains(fmt.Sprint(err), "CANARY") {
			t.Errorf("got %v, want %q and no secret", err, want)
		}
	}
}
