package send

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func envelope(namespace, body string) string {
	return `<s:Envelope xmlns:s="` + namespace + `"><s:Header><s:Fault/></s:Header><s:Body>` + body + `</s:Body></s:Envelope>`
}

func fault11(code string) string {
	return envelope(envelope11, `<s:Fault><faultcode>`+code+`</faultcode><faultstring>no such order</faultstring></s:Fault>`)
}

func fault12(code string) string {
	return envelope(envelope12, `<s:Fault><s:Code><s:Value>`+code+`</s:Value><s:Subcode><s:Value>s:Sender</s:Value></s:Subcode></s:Code>`+
		`<s:Reason><s:Text xml:lang="en">no such order</s:Text></s:Reason></s:Fault>`)
}

func TestSOAPFaults(t *testing.T) {
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		status, _ := strconv.Atoi(r.URL.Path[1:])
		w.Header().Set("Content-Type", r.Header.Get("X-Type"))
		w.WriteHeader(status)
		io.Copy(w, r.Body)
	})
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(`<?xml version="1.0" encoding="utf-16"?>` + fault11("s:Client"))
	for name, c := range map[string]struct {
		status            int
		body, contentType string
		rule, want        outcome
	}{
		"client":             {status: 500, body: fault11("s:Client"), want: permanent},
		"refined":            {status: 500, body: fault11(" s:Client.Authentication "), want: permanent},
		"sender":             {status: 500, body: fault12("s:Sender"), want: permanent},
		"must understand":    {status: 500, body: fault12("s:MustUnderstand"), want: permanent},
		"server":             {status: 500, body: fault11("s:Server"), want: inDoubt},
		"receiver":           {status: 500, body: fault12("s:Receiver"), want: inDoubt},
		"client with 200":    {status: 200, body: fault11("s:Client"), want: permanent},
		"server with 200":    {status: 200, body: fault11("s:Server"), want: inDoubt},
		"client with 401":    {status: 401, body: fault11("s:Client"), want: pause},
		"server, overridden": {status: 500, body: fault11("s:Server"), rule: retry, want: retry},
		"client, overridden": {status: 500, body: fault11("s:Client"), rule: retry, want: permanent},
		"UTF-16":             {status: 500, body: wide, want: permanent},
		"Latin-1":            {status: 500, body: `<?xml version="1.0" encoding="ISO-8859-1"?><!-- ` + "\xe9 -->" + fault11("s:Client"), want: permanent},
		"huge detail":        {status: 500, body: strings.Replace(fault11("s:Client"), "</faultstring>", "</faultstring><detail>"+strings.Repeat("<a>", inspectBytes), 1), want: permanent},
		"MTOM":               {status: 500, body: "--b\r\n\r\n" + fault12("s:Sender") + "\r\n--b--", contentType: "multipart/related; boundary=b", want: permanent},
		"not a SOAP fault":   {status: 200, body: envelope(envelope11, `<Fault xmlns="urn:app"><faultcode>Client</faultcode></Fault>`), want: delivered},
	} {
		t.Run(name, func(t *testing.T) {
			rules := object{}
			if c.rule != "" {
				rules[string(c.rule)] = []int{c.status}
			}
			s := newSink(t, fmt.Sprintf("%s/%d", server.URL, c.status), "soap", "1.1", "on_status", rules, "headers", object{"X-Type": c.contentType})
			if err := expect(t, s, message(c.body), c.want); err != nil && !strings.Contains(err.Error(), ": no such order") {
				t.Errorf("the error lacks the reason: %v", err)
			}
		})
	}
}

func TestSOAPFaultWithADetailIsARefusal(t *testing.T) {
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		status, _ := strconv.Atoi(r.URL.Path[1:])
		w.WriteHeader(status)
		io.Copy(w, r.Body)
	})
	with := func(fault, detail string) string { return strings.Replace(fault, "</s:Fault>", detail+"</s:Fault>", 1) }
	plain := fault11("s:Server")
	declared := with(plain, `<detail><UnknownArticle xmlns="urn:erp"/></detail>`)
	cutOff, _, _ := strings.Cut(declared, "</detail>")
	for name, c := range map[string]struct {
		status   int
		body     string
		settings []any
		want     outcome
	}{
		"1.1":          {500, declared, nil, permanent},
		"1.2":          {500, with(fault12("s:Receiver"), "<s:Detail><a/></s:Detail>"), nil, permanent},
		"text":         {500, with(plain, "<detail>E17</detail>"), nil, permanent},
		"with 200":     {200, declared, nil, permanent},
		"with 503":     {503, declared, nil, pause},
		"with 504":     {504, declared, nil, inDoubt},
		"empty":        {500, with(plain, "<detail> </detail>"), nil, inDoubt},
		"diagnostics":  {500, with(plain, `<detail><hostname xmlns="http://xml.apache.org/axis/">erp1</hostname></detail>`), nil, inDoubt},
		"cut off":      {500, cutOff, nil, inDoubt},
		"retry_faults": {200, declared, []any{"retry_faults", true}, inDoubt},
		"idempotent":   {500, declared, []any{"idempotent", true}, inDoubt},
		"on_status":    {500, declared, []any{"on_status", object{"retry": []int{500}}}, retry},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSink(t, fmt.Sprintf("%s/%d", server.URL, c.status), append([]any{"soap", "1.1"}, c.settings...)...)
			expect(t, s, message(c.body), c.want)
		})
	}
}

func TestSOAPHeaders(t *testing.T) {
	server := serve(t, nil)
	for _, c := range []struct{ version, action, body, want string }{
		{"1.1", "urn:{{custom.op}}", "<a/>", `text/xml; charset=utf-8 ["urn:Add"]`},
		{"1.1", "", `<?xml version="1.0" encoding="ISO-8859-1"?><a/>`, `text/xml; charset=iso-8859-1 [""]`},
		{"1.2", "Add", "\xff\xfe<\x00", `application/soap+xml; charset=utf-16; action="Add" []`},
		{"1.2", "", `<?xml version="1.0" encoding="utf-16"?><a/>`, `application/soap+xml; charset=utf-8 []`},
	} {
		expect(t, newSink(t, server.URL, "soap", c.version, "soap_action", c.action), message(c.body, "custom.op", "Add"), delivered)
		r := server.last()
		if got := fmt.Sprint(r.Header.Get("Content-Type"), " ", r.Header.Values("Soapaction")); got != c.want || r.body != c.body {
			t.Errorf("got %s with %q, want %s", got, r.body, c.want)
		}
	}
}

func FuzzFault(f *testing.F) {
	f.Add("text/xml", fault11("s:Client"))
	f.Add("multipart/related; boundary=b", "--b\r\n\r\n"+fault12("s:Sender"))
	f.Fuzz(func(t *testing.T, contentType, body string) {
		if found, _ := parseSOAP(&response{header: http.Header{"Content-Type": {contentType}}, body: []byte(body)}); found != nil && found.blamesSender() && found.code() == "" {
			t.Error("a fault without a code blames the sender")
		}
	})
}
