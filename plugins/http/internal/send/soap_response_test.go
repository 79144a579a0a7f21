package send

import (
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestSOAPDeliveryNeedsABodyWithoutAFault(t *testing.T) {
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Content-Type", "text/xml; charset="+r.URL.Path[1:])
		w.Write(body)
	})
	ok, refused := envelope(envelope11, "<Accepted/>"), fault11("s:Client")
	for name, c := range map[string]struct{ charset, from, to string }{
		"Latin-1":      {"iso-8859-1", "<s:Fault/>", "<\xe9>\xe9</\xe9>"},
		"mislabeled":   {"utf-8", "<s:Fault/>", "<a>\xe9</a>"},
		"long header":  {"utf-8", "<s:Fault/>", strings.Repeat("x", 70000)},
		"XML 1.1":      {"utf-8", "", `<?xml version="1.1"?>`},
		"second entry": {"utf-8", "<s:Body>", "<s:Body><a/>"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSink(t, server.URL+"/"+c.charset, "soap", "1.1")
			expect(t, s, message(strings.Replace(ok, c.from, c.to, 1)), delivered)
			expect(t, s, message(strings.Replace(refused, c.from, c.to, 1)), permanent)
		})
	}
	head, _, _ := strings.Cut(ok, "<s:Body>")
	for _, end := range []string{"", "</s:Envelope>", "<s:Bo", "<s:Body>", "<s:Body><s:Fau", "<s:Body><a/><s:Fau", "<s:Body><a/>", "<s:Body><a><b>1"} {
		expect(t, newSink(t, server.URL+"/utf-8", "soap", "1.1"), message(head+end), inDoubt)
	}
}

func TestSOAPDeliveryNeedsAnEnvelope(t *testing.T) {
	ok := envelope(envelope11, "<Accepted/>")
	deflate := func(w io.Writer) *flate.Writer { z, _ := flate.NewWriter(w, 1); return z }
	for name, c := range map[string]struct {
		body, header string
		want         outcome
	}{
		"HTML":               {"<html><body>Maintenance</body></html>", "", inDoubt},
		"JSON":               {`{"error":"login"}`, "Content-Type: text/xml", inDoubt},
		"other namespace":    {envelope("urn:app", ""), "", inDoubt},
		"cut off at start":   {"", "Content-Length: 999", inDoubt},
		"cut off in header":  {ok[:strings.Index(ok, "</s:Header>")], "Content-Length: 999", inDoubt},
		"cut off in result":  {ok[:strings.Index(ok, "</s:Body>")], "Content-Length: 999", inDoubt},
		"one-way":            {"", "Content-Type: text/html", delivered},
		"empty Body":         {envelope(envelope12, ""), "", delivered},
		"mislabeled":         {ok, "Content-Type: text/html", delivered},
		"large header":       {strings.Replace(ok, "<s:Fault/>", strings.Repeat("<a/>", inspectBytes), 1), "", delivered},
		"gzip":               {compress(gzip.NewWriter, ok), "Content-Encoding: gzip", delivered},
		"gzip, one-way":      {compress(gzip.NewWriter, ""), "Content-Encoding: gzip", delivered},
		"gzip, cut off":      {compress(gzip.NewWriter, ok)[:11], "Content-Encoding: gzip", inDoubt},
		"deflate":            {compress(zlib.NewWriter, ok), "Content-Encoding: deflate", delivered},
		"raw deflate":        {compress(deflate, ok), "Content-Encoding: deflate", delivered},
		"unqualified fault":  {envelope(envelope11, "<Fault><faultcode>Server</faultcode></Fault>"), "", inDoubt},
		"result named Fault": {envelope(envelope11, "<Fault><ticket>7</ticket></Fault>"), "", delivered},
		"MTOM, no quotes":    {"--b:1\r\n\r\n" + ok + "\r\n--b:1--", "Content-Type: multipart/related; type=application/xop+xml; boundary=b:1", delivered},
		"UTF-16, no BOM":     {strings.Join(strings.Split(ok, ""), "\x00") + "\x00", "", delivered},
		"MTOM, root last": {"--b\r\nContent-ID: <a>\r\n\r\nx\r\n--b\r\nContent-ID: <r>\r\n\r\n" + ok + "\r\n--b--",
			`Content-Type: multipart/related; boundary=b; start="<r>"`, delivered},
	} {
		t.Run(name, func(t *testing.T) {
			server := serve(t, func(w http.ResponseWriter, _ *http.Request) {
				if key, value, found := strings.Cut(c.header, ": "); found {
					w.Header().Set(key, value)
				}
				io.WriteString(w, c.body)
			})
			expect(t, newSink(t, server.URL, "soap", "1.1"), message(ok), c.want)
			expect(t, newSink(t, server.URL, "soap", "1.1", "on_status", object{"delivered": []int{200}}), message(ok), delivered)
			plain := delivered
			if name == "HTML" || name == "unqualified fault" || strings.Contains(name, "cut off") {
				plain = inDoubt
			}
			expect(t, newSink(t, server.URL), message(ok), plain)
		})
	}
}

func compress[W io.WriteCloser](newWriter func(io.Writer) W, text string) string {
	var out strings.Builder
	w := newWriter(&out)
	io.WriteString(w, text)
	w.Close()
	return out.String()
}

func TestSOAPAcceptedNeedsNoEnvelope(t *testing.T) {
	for body, want := range map[string]outcome{"": delivered, "Accepted": inDoubt, `{"error":1}`: inDoubt, "<html>Checking your browser</html>": inDoubt} {
		server := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusAccepted)
			io.WriteString(w, body)
		})
		expect(t, newSink(t, server.URL, "soap", "1.1"), message(envelope(envelope11, "")), want)
	}
}
