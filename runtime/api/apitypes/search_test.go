package apitypes

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
)

func TestSearchCoversErrorsAndTextStaysLiteral(t *testing.T) {
	mask.Secret("${secret:folder}", "swordfish-42")
	m := &Message{
		Name: "ACME_1002.csv", Key: "/swordfish-42/ACME_1002.csv", Reason: "no route",
		Attempts: []Attempt{{Error: "GET https://erp/?token=hunter2: refused"}},
		History:  []Step{{Kind: StepSuspended, Text: `quota exceeded: "{\"customer\":\"M\\u00fcller\"}"`}},
	}
	for filter, want := range map[MessageFilter]bool{
		{Search: "acme*1002*"}:               true,
		{Search: "acme route refused quota"}: true,
		{Search: "acme timeout"}:             false,
		{Search: "customer: Müller"}:         true,
		{Search: "hunt"}:                     false,
		{Search: "sword*"}:                   false,
		{Text: "acme_1002"}:                  true,
		{Text: "acme*"}:                      false,
		{Text: "acme 1002"}:                  false,
		{Text: "route"}:                      false,
		{Text: "sword"}:                      false,
		{Text: "folder"}:                     false,
	} {
		matcher, err := filter.Matcher()
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := matcher.Matches(m); got != want {
			t.Errorf("search %q, text %q: got %t, want %t", filter.Search, filter.Text, got, want)
		}
	}
	if _, err := (MessageFilter{Search: ` "" `}).Matcher(); err == nil {
		t.Error("a search without words was accepted, and would select every message")
	}
}

func TestWhereSeesOnlyMaskedValues(t *testing.T) {
	mask.Secret("${secret:folder}", "swordfish-42")
	const text = "https://erp/swordfish-42/a.csv?token=hunter2"
	m := &Message{Key: text, Name: text, Reason: text}
	for _, field := range []string{"key", "name", "reason"} {
		for guess, want := range map[string]bool{"sword": false, "hunt": false, "a.csv": true} {
			matcher, err := MessageFilter{Where: field + ".contains('" + guess + "')"}.Matcher()
			if err != nil {
				t.Fatal(err)
			}
			if got, _ := matcher.Matches(m); got != want {
				t.Errorf("%s: got %t, want %t", matcher.Filter.Where, got, want)
			}
		}
	}
}

func TestSearchFindsWhatPeopleKnow(t *testing.T) {
	mask.Secret("${secret:folder}", "swordfish-42")
	const (
		id    = "01a4711b-2027-7000-8000-00000000abcd"
		trace = "4bf92f3577b34da6a3ce929d0e0e4711"
		key   = "eu/export.csv|4711|2027-01-02T03:04:05.204711853Z"
	)
	m := &Message{
		ID: id, Name: "export.csv", Key: key,
		Context: map[string]string{
			"file.path": "eu/export.csv", "file.directory": "/swordfish-42/inbox", "file.size": "4711", "fairlead.id": id,
			"fairlead.received_at": "2027-01-02T03:04:05.204711853Z", "fairlead.part": "4711", "fairlead.position": "line 4711",
			"http.remote_address": "10.1.2.3:47110", "http.header.Content-Length": "4711", "http.header.x-order": "PO-1234",
			"http.header.content-type": "multipart/mixed; boundary=a4711", "trace.traceparent": "00-" + trace + "-00f067aa0ba94711-01",
			"mail.message_id": "<1.4711@host>", "mail.uid": "4711", "queue.first_offset": "4711", "batch.id": "20270302-084711-k7q2m4x6p3ab",
			"sql.column.changed": "2027-01-02 03:04:05.4711", "sql.column.size": "5150", "custom.size": "6006",
		},
		History: []Step{
			{Kind: StepProcessed, Text: "custom.note=a, b, custom.order=7007, pgp.signed_at=2027-01-02T03:04:05Z"},
			{Kind: StepSent, Written: "/out/" + id + ".xml"},
		},
		Ports: []PortOutcome{{Receipts: []DeliveryReceipt{{Answer: "250 queued as 8F3K", Parts: []Checksum{{Size: 4711, SHA256: trace + trace}}}}}},
	}
	for text, want := range map[string]string{
		"4711": "", "2027": "", "01a4711": "", "swordfish": "",
		"export": "name", "01a4711b": "id", key: "key", "eu/export.csv": "key", "inbox": "file.directory",
		"10.1.2.3": "http.remote_address", "1234": "http.header.x-order", trace: "trace.traceparent", "1.4711@host": "mail.message_id",
		"20270302-084711-k7q2m4x6p3ab": "batch.id", "515": "sql.column.size", "600": "custom.size", "7007": "custom.order",
		id + ".xml": "written", "8f3k": "answer", trace + trace: "sha256",
	} {
		for _, filter := range []MessageFilter{{Text: text}, {Search: text}} {
			matcher, err := filter.Matcher()
			if err != nil {
				t.Fatal(err)
			}
			var got Match
			for _, got = range matcher.Matched(m) {
				if strings.Contains(got.Value, "swordfish") {
					t.Errorf("%q reveals a secret: %+v", text, got)
				}
			}
			if ok, _ := matcher.Matches(m); ok != (want != "") || got.Field != want {
				t.Errorf("%q: got %t in %q, want %q", text, ok, got.Field, want)
			}
		}
	}
}

func TestDisplayedValuesFindTheirMessage(t *testing.T) {
	const address, key, sum = "https://erp.example:8443/in?kind=order", "/in/order 7.csv|12|2027-01-02T03:04:05Z", "5e5e5e5e"
	properties := map[string]string{"mail.date": "Sat, 02 Jan 2027 03:04:05 +0000", "http.etag": `W/"a b"`, "sql.column.changed": "2027-01-02 03:04:05"}
	m := &Message{
		Name: "order", Key: key, Context: properties,
		History: []Step{{Kind: StepAcknowledged, Text: "MDN 4711"}, {Kind: StepDropped, Text: "step 2 (filter): no match"}},
		Ports:   []PortOutcome{{Receipts: []DeliveryReceipt{{Address: address, Response: &Checksum{SHA256: sum}}}}},
	}
	want := map[string]bool{address: true, "erp.example:8443": true, key: true, sum: true, "MDN 4711": true, "step 2 (filter): no match": true}
	want["8443"], want["4711"], want["erp.example:844"] = false, false, false
	for _, value := range properties {
		want[value] = true
	}
	for text, want := range want {
		for _, filter := range []MessageFilter{{Text: text}, {Search: text}} {
			matcher, _ := filter.Matcher()
			if got, _ := matcher.Matches(m); got != want {
				t.Errorf("text %q, search %q: got %t", filter.Text, filter.Search, got)
			}
		}
	}
}

func TestFilterAcceptsTheNewNameOfAPort(t *testing.T) {
	ports := []PortOutcome{{Port: "old", RenamedTo: "new"}}
	m := &Message{Pending: []string{"old"}, Ports: ports, Notices: []Notice{{Kind: NoticeFileReplaced, Port: "old"}}}
	for port, want := range map[string]bool{"old": true, "new": true, "other": false} {
		matcher, _ := MessageFilter{Port: port, Notice: NoticeFileReplaced}.Matcher()
		if got, _ := matcher.Matches(m); got != want {
			t.Errorf("port %s: got %t", port, got)
		}
	}
}

func TestOnlyTheReadablePartOfAKeyMatches(t *testing.T) {
	const stream, file, mail = "ORDERS:4711:1798859045204711853", "/in/eu/a.csv:4711:1798859045204711853#2", "17:4711:INBOX"
	for _, c := range []struct {
		name, key, text string
		want            bool
	}{
		{stream, stream, "orders", true}, {stream, stream, stream, true}, {stream, stream, "4711", false},
		{"a.csv", file, "/in/eu/a.csv", true}, {"a.csv", file, "4711", false}, {"", "a|b.csv|4711|2027-01-02T03:04:05Z", "4711", false},
		{"a.eml", mail, mail, true}, {"a.eml", mail, "4711", false}, {mail, mail, "inbox", true},
	} {
		matcher, _ := MessageFilter{Text: c.text}.Matcher()
		if got, _ := matcher.Matches(&Message{Name: c.name, Key: c.key}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
