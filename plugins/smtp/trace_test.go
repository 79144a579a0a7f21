package main

import (
	"bytes"
	netmail "net/mail"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestTraceContextBecomesHeaderFields(t *testing.T) {
	const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	long := "a=" + strings.Repeat("x", 250) + ",b=" + strings.Repeat("y", 250)
	for _, c := range []struct{ sendAs, state, wantParent, wantState string }{
		{asText, long, parent, long},
		{asText, "a=1\r\nBcc: x@example.com", parent, ""},
		{asMail, "a=1", "", ""},
	} {
		p, err := sdk.DecodeProperties[sendProperties]([]byte(`{"address":"localhost","from":"a@example.com","to":"b@example.com","subject":"s","send_as":"` + c.sendAs + `"}`))
		if err != nil {
			t.Fatal(err)
		}
		l, err := compose(p, &sdk.Message{
			ID: "1", Parts: []sdk.MessagePart{sdk.InlinePart("", "text/plain", []byte("Subject: s\r\n\r\ntext"))},
			Context: map[string]string{"trace.traceparent": parent, "trace.tracestate": c.state},
		})
		if err != nil {
			t.Fatal(err)
		}
		var wire bytes.Buffer
		if err := l.write(&wire); err != nil {
			t.Fatal(err)
		}
		got, err := netmail.ReadMessage(&wire)
		if err != nil {
			t.Fatal(err)
		}
		if h := got.Header; h.Get("Traceparent") != c.wantParent || h.Get("Tracestate") != c.wantState || h.Get("Bcc") != "" {
			t.Errorf("%s: the header is %q", c.sendAs, h)
		}
	}
}
