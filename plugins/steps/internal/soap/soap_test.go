package soap

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

func open(t testing.TB, settings with) *steptest.Step {
	t.Helper()
	s, err := steptest.Open(t, Step(), steptest.Config{With: settings})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func enveloped(v version, header, body string) string {
	return fmt.Sprintf(`<s:Envelope xmlns:s="%s"><s:Header>%s</s:Header><s:Body>%s</s:Body></s:Envelope>`, namespaces[v], header, body)
}

const (
	fault11  = `<s:Fault><faultcode>s:Client.Auth</faultcode><faultstring>a &amp; b</faultstring></s:Fault>`
	fault12  = `<s:Fault><s:Code><s:Value>s:Sender</s:Value><s:Subcode><s:Value>x</s:Value></s:Subcode></s:Code><s:Reason><s:Text>no</s:Text><s:Text>nein</s:Text></s:Reason></s:Fault>`
	mtomType = `multipart/related; boundary=b; start="<root>"`
	include  = `<a><x:Include xmlns:x="http://www.w3.org/2004/08/xop/include" href="cid:p%401"/></a>`
)

func mtom(body string) string {
	return "--b\r\nContent-ID: <p@1>\r\n\r\n\x00\xff\r\n--b\r\nContent-ID: <root>\r\n\r\n" + enveloped(soap11, "", body) + "\r\n--b--\r\n"
}

var unwrapCases = map[string]struct{ input, contentType, want, problem string }{
	"verbatim": {input: enveloped(soap12, "<h><s:Body/></h>", "\n<a b='1'> <![CDATA[<]]>&#13;</a>\n"), want: "<a b='1'> <![CDATA[<]]>&#13;</a>"},
	"inherited": {
		input: `<s:Envelope xmlns:s="` + namespaces[soap11] + `" xmlns:t="urn:old"><s:Body xmlns="urn:d" xmlns:t="urn:a&amp;b"><a type="t:A"/></s:Body></s:Envelope>`,
		want:  `<a xmlns="urn:d" xmlns:t="urn:a&amp;b" type="t:A"/>`,
	},
	"envelope prefix":  {input: enveloped(soap11, "", `<a><b s:encodingStyle=""/></a>`), want: `<a xmlns:s="` + namespaces[soap11] + `"><b s:encodingStyle=""/></a>`},
	"HTTP charset":     {input: enveloped(soap11, "", "<a>\xe4</a>"), contentType: "text/xml; charset=iso-8859-1", want: "<a>ä</a>"},
	"declared charset": {input: `<?xml version="1.0" encoding="iso-8859-1"?>` + enveloped(soap11, "", "<a>\xe4</a>"), contentType: "text/xml; charset=utf-8", want: "<a>ä</a>"},
	"understood":       {input: enveloped(soap11, `<Known xmlns="urn:h" s:mustUnderstand="1"/><h s:mustUnderstand="1" s:actor="urn:other"/>`, "<a/>"), want: "<a/>"},
	"MTOM":             {input: mtom(include), contentType: mtomType, want: "<a>AP8=</a>"},
	"text after base64": {
		input:       strings.Replace(mtom(include), "\r\n\x00\xff", "Content-Transfer-Encoding: base64\r\n\r\nQUJD\r\n\r\nConfidential", 1),
		contentType: mtomType, problem: "Confidential",
	},
	"lost attachment":    {input: mtom("<a/>"), contentType: mtomType, problem: "would be lost"},
	"missing attachment": {input: enveloped(soap11, "", include), problem: "is missing"},
	"not understood":     {input: enveloped(soap12, `<h s:mustUnderstand="true"/>`, "<a/>"), problem: "mustUnderstand"},
	"fault after result": {input: enveloped(soap11, "", "<a/>"+fault11), problem: "SOAP fault Client.Auth: a & b"},
	"fault 1.2":          {input: enveloped(soap12, "", fault12), problem: "SOAP fault Sender: no"},
	"unqualified fault":  {input: enveloped(soap11, "", "<Fault><faultcode>1</faultcode></Fault>"), problem: "SOAP fault 1"},
	"two entries":        {input: enveloped(soap11, "", "<a/><multiRef/>"), problem: "2 elements"},
	"two bodies":         {input: enveloped(soap11, "", "<a/></s:Body><s:Body>"), problem: "one Body"},
	"text":               {input: enveloped(soap11, "", "<a/>text"), problem: "found text"},
	"empty":              {input: enveloped(soap11, "", " "), problem: "allow_empty"},
	"truncated":          {input: strings.TrimSuffix(enveloped(soap11, "", "<a/>"), "</s:Envelope>"), problem: "line 1"},
	"maintenance page":   {input: "<html/>", problem: "root element is html"},
}

func TestUnwrap(t *testing.T) {
	s := open(t, with{"action": "unwrap", "understood": []string{"Known"}})
	for name, c := range unwrapCases {
		out, err := s.Run(t.Context(), steptest.Input{Content: []byte(c.input), ContentType: c.contentType})
		if err != nil || c.problem != "" {
			if c.problem == "" || !strings.Contains(fmt.Sprint(err), c.problem) {
				t.Errorf("%s: got error %v, want %q", name, err, c.problem)
			}
		} else if got := string(out[0].Content); got != declaration+c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// chain runs steps in sequence.
func chain(t *testing.T, in steptest.Input, steps ...*steptest.Step) (steptest.Input, error) {
	for _, s := range steps {
		out, err := s.Run(t.Context(), in)
		if err != nil {
			return in, err
		}
		in = steptest.Input{Content: out[0].Content, ContentType: out[0].ContentType, Context: out[0].Context}
	}
	return in, nil
}

func TestRelayedFaultStaysAFault(t *testing.T) {
	unwrap := open(t, with{"action": "unwrap", "allow_fault": true})
	in := steptest.Input{Content: []byte(enveloped(soap12, "", fault12))}
	out, err := chain(t, in, unwrap, open(t, with{"action": "reply"}))
	if err != nil || out.Context[statusProperty] != "500" || out.Context[codeProperty] != "Sender" {
		t.Errorf("got %v, %v", out.Context, err)
	}
	if _, err := chain(t, in, unwrap, open(t, with{"action": "reply", "version": 1.1})); err == nil {
		t.Error("a SOAP 1.2 fault became a SOAP 1.1 result")
	}
}

func TestActionSurvivesAChangeOfVersion(t *testing.T) {
	in := steptest.Input{Content: []byte(enveloped(soap12, "", "")), ContentType: `application/soap+xml; action="urn:ping"`}
	out, err := chain(t, in, open(t, with{"action": "unwrap", "allow_empty": true}), open(t, with{"action": "wrap", "version": "1.1", "allow_empty": true}))
	if err != nil || out.ContentType != `text/xml; action="urn:ping"; charset=utf-8` || !bytes.Contains(out.Content, []byte("<soap:Body></soap:Body>")) {
		t.Errorf("got %s as %s, %v", out.Content, out.ContentType, err)
	}
}

func TestInvalidHeadersAreRefusedWithoutQuotingThem(t *testing.T) {
	for _, headers := range []string{"<a>x&CANARY;</a>", "CANARY", "<{{custom.a}}/>", "<a><![CDATA[{{custom.a}}]]></a>", "<p:a/>", "</Header><Header>"} {
		_, err := steptest.Open(t, Step(), steptest.Config{With: with{"action": "reply", "headers": headers}})
		if err == nil || strings.Contains(err.Error(), "CANARY") {
			t.Errorf("%s: got %v", headers, err)
		}
	}
}

func TestZeepCallsAServiceMadeOfSteps(t *testing.T) {
	if _, err := os.Stat("/usr/lib/python3/dist-packages/zeep"); err != nil || testing.Short() {
		t.Skip("needs python3-zeep")
	}
	unwrap := open(t, with{"action": "unwrap"})
	answers := map[string]*steptest.Step{
		"/reply":    open(t, with{"action": "reply", "headers": `<Trace xmlns="urn:echo">{{soap.action}} {{custom.text}}</Trace>`}),
		"/sender":   open(t, with{"action": "fault", "reason": "<{{custom.text}}", "detail": true}),
		"/receiver": open(t, with{"action": "fault", "reason": "<{{custom.text}}", "detail": true, "code": "receiver"}),
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		properties := map[string]string{"http.header.soapaction": r.Header.Get("SOAPAction"), "custom.text": "</a>&"}
		out, err := chain(t, steptest.Input{Content: body, ContentType: r.Header.Get("Content-Type"), Context: properties}, unwrap, answers[r.URL.Path])
		if err != nil {
			t.Error(err)
			return
		}
		status, _ := strconv.Atoi(out.Context[statusProperty])
		w.Header().Set("Content-Type", out.ContentType)
		w.WriteHeader(status)
		w.Write(out.Content)
	}))
	defer server.Close()
	if out, err := exec.CommandContext(t.Context(), "/usr/bin/python3", "testdata/echo.py", server.URL).CombinedOutput(); err != nil {
		t.Errorf("zeep: %v\n%s", err, out)
	}
}

// FuzzRoundTrip checks that an unwrapped document is complete, and that no header value changes it.
func FuzzRoundTrip(f *testing.F) {
	for _, c := range unwrapCases {
		f.Add([]byte(c.input), c.contentType, `'"]]></h>`)
	}
	unwrap := open(f, with{"action": "unwrap", "allow_fault": true})
	wrap := open(f, with{"action": "reply", "headers": `<h a='{{custom.v}}'>{{custom.v}}</h>`})
	f.Fuzz(func(t *testing.T, input []byte, contentType, value string) {
		if _, err := escape(value + " " + contentType); err != nil {
			return
		}
		first, err := chain(t, steptest.Input{Content: input, ContentType: contentType, Context: map[string]string{"custom.v": value}}, unwrap)
		if strings.Contains(fmt.Sprint(err), "runtime error") {
			t.Fatal(err)
		}
		if err != nil || first.Context[typeProperty] == "Fault" || strings.Contains(first.Context[typeProperty], "envelope") {
			return
		}
		wrapped, err := chain(t, first, wrap)
		if err != nil {
			t.Fatalf("wrap %s: %v", first.Content, err)
		}
		var parsed struct {
			Value string `xml:"Header>h"`
		}
		xml.Unmarshal(wrapped.Content, &parsed) // it rejects some valid names, but only after the header
		second, err := chain(t, wrapped, unwrap)
		same := bytes.Equal(first.Content, second.Content) || bytes.Contains(first.Content, []byte("soap:"))
		if err != nil || !same || parsed.Value != value {
			t.Fatalf("%s became %s with header %q: %v", first.Content, second.Content, parsed.Value, err)
		}
	})
}
