package send

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestWaitingCallerGetsAFinalAnswer(t *testing.T) {
	const page = "<html><body>Hello</body></html>"
	okJSON := []any{"expect", object{"json": object{"ok": true}}}
	for name, c := range map[string]struct {
		status               int
		body, method, accept string
		settings             []any
		want                 outcome
	}{
		"page for JSON caller": {200, page, "POST", "application/json", nil, inDoubt},
		"page for HL7 caller":  {200, page, "", "", nil, inDoubt},
		"no SOAP envelope":     {200, page, "POST", "text/html", []any{"soap", "1.1"}, inDoubt},
		"page for expect":      {200, page, "POST", "text/html", okJSON, inDoubt},
		"page for curl":        {200, page, "POST", "*/*", nil, inDoubt},
		"page for HTML":        {200, page, "POST", "text/html", nil, inDoubt},
		"expected page":        {200, page, "POST", "*/*", []any{"expect", object{"content_type": "text/html"}}, delivered},
		"no page":              {200, "{}", "POST", "*/*", nil, delivered},
		"GraphQL errors":       {200, `{"errors":[{"message":"no"}]}`, "POST", "*/*", nil, delivered},
		"malformed":            {200, "no", "POST", "", okJSON, inDoubt},
		"unmet":                {200, "{}", "POST", "", okJSON, inDoubt},
		"not modified":         {304, "", "GET", "", []any{"method", "GET"}, delivered},
		"refused certificate":  {400, "<html>\r\n<head><title>400 The SSL certificate error</title>", "POST", "", nil, pause},
	} {
		t.Run(name, func(t *testing.T) {
			server := serve(t, func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(c.status)
				io.WriteString(w, c.body)
			})
			h := adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: "out", Properties: settings(server.URL, c.settings...)})
			r, err := h.SendForSender("out", adaptertest.Message{
				ID: testID, Parts: []adaptertest.Part{{Content: []byte("x")}},
				Context: map[string]string{"http.method": c.method, "http.header.accept": c.accept},
			})
			noAnswer := c.want == pause || strings.HasPrefix(name, "page for")
			if outcomeOf(err) != c.want || sdk.IsUnanswered(err) || (r == nil) != noAnswer {
				t.Errorf("got %v and response %v, want %s", err, r, c.want)
			}
		})
	}
}

func TestLargeResponseIsCheckedToItsEnd(t *testing.T) {
	pad := strings.Repeat(" ", sdk.MaxResponseBytes+100)
	okJSON, soap := []any{"expect", object{"json": object{"ok": true}, "otherwise": "permanent"}}, []any{"soap", "1.1"}
	result := envelope(envelope11, "<a>"+pad+"</a>")
	for name, c := range map[string]struct {
		body     string
		settings []any
		want     outcome
	}{
		"late value":   {"{" + pad + `"ok":true}`, okJSON, delivered},
		"late refusal": {"{" + pad + `"ok":false}`, okJSON, permanent},
		"late garbage": {`{"ok":true}` + pad + "Fatal error", okJSON, inDoubt},
		"incomplete":   {result[:len(result)-40], soap, inDoubt},
		"late fault":   {strings.Replace(result, "</a>", "</a><s:Fault><faultcode>s:Server</faultcode></s:Fault>", 1), soap, inDoubt},
	} {
		t.Run(name, func(t *testing.T) {
			server := serve(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, c.body) })
			expect(t, newSink(t, server.URL, c.settings...), message("x"), c.want)
		})
	}
}

func TestOnlyGETLookupsAreRepeatable(t *testing.T) {
	server := serve(t, statusFromPath)
	for _, c := range []struct {
		method string
		lookup bool
		want   sdk.Arrival
	}{{"GET", true, sdk.Repeatable}, {"GET", false, sdk.Unknown}, {"POST", true, sdk.Unknown}} {
		h := adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: "out", Properties: settings(server.URL+"/200", "method", c.method)})
		got, err := h.Probe("out", adaptertest.Message{ID: testID, Lookup: c.lookup, Parts: []adaptertest.Part{{Content: []byte("x")}}})
		if got != c.want || err != nil {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}
