package mq

import (
	"maps"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestStatementsStayWithTheirMessage(t *testing.T) {
	const same, gzipped, id = "as received", "\x1f\x8b\xff", "delivery"
	part := map[string]string{"fairlead.part": "2"}
	for name, c := range map[string]struct {
		header, value, body string
		added               map[string]string
		deliveryID          string
		want                any
	}{
		"ID of the same message":   {header: "_AMQ_DUPL_ID", value: "a", body: same, want: "a"},
		"ID with new content":      {header: "_AMQ_DUPL_ID", value: "a", body: "new", want: id},
		"ID of a part":             {header: "x-deduplication-header", value: "a", body: same, added: part, want: id},
		"ID of a response":         {header: "_AMQ_DUPL_ID", value: "a", body: same, added: map[string]string{"fairlead.response_of": "m"}, want: id},
		"ID of a resend":           {header: "_AMQ_DUPL_ID", value: "a", body: same, added: map[string]string{"fairlead.resend_of": "m"}, want: id},
		"ID at a second port":      {header: "_AMQ_DUPL_ID", value: "a", body: same, deliveryID: "second", want: "second"},
		"last value after mapping": {header: "_AMQ_LVQ_NAME", value: "a", body: "new", want: "a"},
		"last value of a part":     {header: "_AMQ_LVQ_NAME", value: "a", body: "new", added: part, want: "a/2"},
		"checksum, unchanged":      {header: "Content-MD5", value: "a", body: same, want: "a"},
		"checksum, changed":        {header: "Content-MD5", value: "a", body: "new"},
		"encoding, unchanged":      {header: "Content-Encoding", value: "gzip", body: same, want: "gzip"},
		"decompressed":             {header: "Content-Encoding", value: "gzip", body: "new"},
		"compressed again":         {header: "Content-Encoding", value: "gzip:UTF-8", body: gzipped, want: "gzip:UTF-8"},
		"still UTF-8":              {header: "Content-Encoding", value: "UTF-8", body: "neü", want: "UTF-8"},
		"no longer UTF-8":          {header: "Content-Encoding", value: "UTF-8", body: gzipped},
		"now UTF-8":                {header: "Content-Encoding", value: "ISO-8859-1", body: "neü"},
		"content type":             {header: "Content-Type", value: "text/xml", body: "{}", want: "application/json"},
		"other header":             {header: "customer", value: "a", body: "new", added: part, want: "a"},
	} {
		received := &Message{Headers: map[string]any{c.header: c.value}, Body: []byte(same)}
		if c.header == "Content-Encoding" {
			received.ContentEncoding = c.value
		}
		m := &sdk.Message{ID: id, Context: itemOf("key", received).Context, Parts: []sdk.MessagePart{sdk.InlinePart("", "application/json", []byte(c.body))}}
		maps.Copy(m.Context, c.added)
		m = m.WithDeliveryID(c.deliveryID)
		out, err := NewSink(nil, SinkConfig{Takes: func(string) bool { return true }}).withoutBody(m)
		if err != nil {
			t.Fatal(err)
		}
		if got := out.Headers[c.header]; got != c.want || out.ContentEncoding != Text(out.Headers["Content-Encoding"]) {
			t.Errorf("%s: got %v and the encoding %q, want %v", name, got, out.ContentEncoding, c.want)
		}
		if reported := len(m.Dropped()) > 0; reported != (c.want == nil) {
			t.Errorf("%s: reported %v as dropped", name, m.Dropped())
		}
	}
}

func TestPartsDoNotInheritTheClass(t *testing.T) {
	for name, c := range map[string]struct {
		cfg  SinkConfig
		part string
		want any
	}{
		"part":              {part: "1"},
		"split by the port": {cfg: SinkConfig{Most: 1}},
		"whole":             {want: "List"},
	} {
		context := map[string]string{"queue.header.__TypeId__": "List", "fairlead.part": c.part}
		c.cfg.Takes = func(string) bool { return true }
		out, err := NewSink(nil, c.cfg).withoutBody(&sdk.Message{Context: context, Parts: []sdk.MessagePart{sdk.InlinePart("", "", nil)}})
		if err != nil {
			t.Fatal(err)
		}
		if got := out.Headers["__TypeId__"]; got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestACallersCredentialsAreNotPublished(t *testing.T) {
	m := &sdk.Message{Parts: []sdk.MessagePart{sdk.InlinePart("", "", nil)}, Context: map[string]string{
		"http.query": "api_key=s&key=1&order_key=2", "http.query.api_key": "s", "http.query.key": "1", "queue.header.token": "t",
	}}
	all := func(string) bool { return true }
	out, err := NewSink(nil, SinkConfig{Takes: all, OmitsCredential: all}).withoutBody(m)
	if err != nil {
		t.Fatal(err)
	}
	const query = headerContext + "http.query"
	for name, want := range map[string]any{query: "key=1&order_key=2", query + ".api_key": nil, query + ".key": "1", "token": "t"} {
		if got := out.Headers[name]; got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
	if len(m.Dropped()) != 1 {
		t.Errorf("reported %v as dropped", m.Dropped())
	}
}
