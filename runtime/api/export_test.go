package api

import (
	"context"
	"errors"
	"io"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestCSVTextCannotStartAFormula(t *testing.T) {
	for text, want := range map[string]string{
		"=1+1": "'=1+1", "+A1": "'+A1", "-1": "-1", "@SUM(A1)": "'@SUM(A1)", "＝1": "'＝1",
		"\t=1": " '=1", "\r\n=1": "  '=1", "\u200b=1": "\u200b'=1", `"=1`: `"'=1`, "a;=1;b": "a;'=1;b", "a,=1": "a,'=1",
		"order-1+2@example.com": "order-1+2@example.com", "Größe\xff\x1b[0m": "Größe\ufffd [0m",
	} {
		if got := csvText(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// exportBackend exports a number of messages, and then returns err.
type exportBackend struct {
	Backend
	count int
	err   error
}

func (b exportBackend) ExportMessages(_ context.Context, _ MessageFilter, emit func(*Message) error) error {
	for range b.count {
		if err := emit(&Message{ID: heldID, Name: "=größe"}); err != nil {
			return err
		}
	}
	return b.err
}

func TestExportIsCompleteOrFails(t *testing.T) {
	// Not a checked server, which would buffer the response.
	export := func(count, limit int, failure error) (string, error) {
		server := httptest.NewServer(NewServer(exportBackend{sample(), count, failure}, Options{}).Handler())
		defer server.Close()
		client, err := Dial(server.URL)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		body, err := client.MessageExport(t.Context(), MessageFilter{Limit: limit})
		if err != nil {
			return "", err
		}
		defer body.Close()
		data, err := io.ReadAll(body)
		return string(data), err
	}
	if got, err := export(5, 2, nil); err != nil || !strings.HasPrefix(got, "\ufeffid,name,") || strings.Count(got, ",'=größe,") != 2 {
		t.Errorf("with a limit of 2: %q, %v", got, err)
	}
	if _, err := export(0, 0, Unavailable("node-b is slow")); err == nil || !strings.Contains(err.Error(), "node-b is slow") {
		t.Errorf("an early failure: %v", err)
	}
	if _, err := export(1000, 0, errors.New("disk error")); err == nil {
		t.Error("a truncated export looks complete")
	}
}

func TestExportIsNamedAfterItsEndpointAndPeriod(t *testing.T) {
	f, err := filterOf(url.Values{"port": {"erp"}, "since": {"2026-03-01T00:00:00+01:00"}, "until": {"2026-04-01T00:00:00+02:00"}})
	if got := exportName("deliveries", f); err != nil || got != "deliveries_erp_2026-03-01_2026-03-31" {
		t.Errorf("got %s, %v", got, err)
	}
}
