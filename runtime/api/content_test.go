package api

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
)

// contentBackend is a tokenBackend whose messages all contain untrusted HTML.
type contentBackend struct{ tokenBackend }

const (
	sentPage = "<script>alert(1)</script>"
	sentName = "../../<img src=x onerror=alert(1)>\r\nSet-Cookie: a=b.html"
	heldID   = "0199a0b0-0000-7000-8000-000000000001"
)

func (contentBackend) Content(ctx context.Context, _ string, part int) (*Content, error) {
	if err := Authorize(ctx, Target{Host: "mail"}); err != nil {
		return nil, err
	}
	if part > 0 {
		return nil, NotFound("no part %d", part)
	}
	return &Content{Name: sentName, Type: "text/html\r\nX: y", Size: int64(len(sentPage)), Parts: 1, From: "its source", Body: io.NopCloser(strings.NewReader(sentPage))}, nil
}

func contentTo(t *testing.T, from, token, query string) *httptest.ResponseRecorder {
	t.Helper()
	s := newCheckedServer(t, contentBackend{tokenBackend{&secretBackend{sample(), nil}}}, Options{})
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://127.0.0.1/v1/messages/"+heldID+"/content"+query, nil)
	r.RemoteAddr = from
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	w := httptest.NewRecorder()
	s.Handler().ServeHTTP(w, r)
	return w
}

// Untrusted content is never served as HTML, regardless of its type or name.
func TestContentIsDownloadOrPlainText(t *testing.T) {
	w := contentTo(t, "127.0.0.1:1", "", "")
	h := w.Header()
	if w.Code != http.StatusOK || w.Body.String() != sentPage {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	for name, want := range map[string]string{
		"Content-Type": "application/octet-stream", "X-Content-Type-Options": "nosniff",
		"Content-Security-Policy": "default-src 'none'; sandbox; frame-ancestors 'none'", "Set-Cookie": "", "X": "",
		"Content-Disposition": `attachment; filename="_img src=x onerror=alert(1)___Set-Cookie_ a=b.html"`,
	} {
		if got := h.Get(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	w = contentTo(t, "127.0.0.1:1", "", "?show=text")
	if w.Header().Get("Content-Type") != "text/plain; charset=utf-8" || !strings.Contains(w.Header().Get("Content-Security-Policy"), "sandbox") {
		t.Errorf("shown as %v", w.Header())
	}
}

func TestContentAccess(t *testing.T) {
	const here, elsewhere = "127.0.0.1:1", "10.0.0.7:1"
	for _, tt := range []struct {
		from, token, query string
		want               int
	}{
		{here, "", "", http.StatusOK},
		{elsewhere, "", "", http.StatusForbidden}, // even where anyone can read the status
		{here, RoleViewer, "", http.StatusForbidden},
		{here, RoleOperator, "", http.StatusOK},
		{here, "night", "", http.StatusForbidden}, // limited to another host
		{here, "", "?part=7", http.StatusNotFound},
		{here, "", "?part=-1", http.StatusBadRequest},
	} {
		if w := contentTo(t, tt.from, tt.token, tt.query); w.Code != tt.want || tt.want != http.StatusOK && strings.Contains(w.Body.String(), "alert") {
			t.Errorf("%+v: %d %s", tt, w.Code, w.Body)
		}
	}
}

func TestClientDownloadsContent(t *testing.T) {
	s := httptest.NewServer(newCheckedServer(t, contentBackend{tokenBackend{&secretBackend{sample(), nil}}}, Options{}).Handler())
	defer s.Close()
	c, err := Dial(s.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	found, err := c.Content(t.Context(), heldID, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer found.Body.Close()
	content, err := io.ReadAll(found.Body)
	if err != nil || !bytes.Equal(content, []byte(sentPage)) || found.Size != int64(len(sentPage)) || found.From != "its source" || strings.ContainsAny(found.Name, "/\r\n<") {
		t.Errorf("got %q and %+v, %v", content, found, err)
	}
}

func TestSafeNames(t *testing.T) {
	for name, want := range map[string]string{
		"order.xml": "order.xml", `C:\in\order.xml`: "order.xml", "../..": "content", "": "content", ".bashrc": "bashrc", "Größe 1.txt": "Größe 1.txt", "a\x1b[31m": "a_[31m", "/": "content",
	} {
		if got := SafeName(name); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}

func TestContentRange(t *testing.T) {
	for query, want := range map[string]string{
		"?offset=2&limit=3": sentPage[2:5], "?offset=2": sentPage[2:], "?limit=99999": sentPage, "?offset=99999": "",
	} {
		w := contentTo(t, "127.0.0.1:1", "", query)
		h := w.Header()
		if w.Body.String() != want || h.Get("Content-Length") != strconv.Itoa(len(want)) || h.Get("Fairlead-Content-Size") != strconv.Itoa(len(sentPage)) {
			t.Errorf("%s: got %d %q with %v, want %q", query, w.Code, w.Body, h, want)
		}
	}
	for _, query := range []string{"?offset=-1", "?limit=0", "?response=true", "?receipt=1", "?port=erp&receipt=0"} {
		if w := contentTo(t, "127.0.0.1:1", "", query); w.Code != http.StatusBadRequest {
			t.Errorf("%s: got %d, want 400", query, w.Code)
		}
	}
}
