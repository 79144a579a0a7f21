package send

import (
	"net/http"
	"testing"
)

func TestAddressAndAnswerAreReportedWithoutCredentials(t *testing.T) {
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/old" {
			http.Redirect(w, r, "/new?s=signed", http.StatusTemporaryRedirect)
			return
		}
		w.Header().Set("X-Request-Id", "r-1 "+r.Header.Get("Authorization"))
		w.Header().Set("Location", "http://user:pw@localhost/orders/7?s=signed")
		w.WriteHeader(http.StatusCreated)
	})
	const answered = "201 Created; X-Request-Id: r-1 Bearer ***; Location: http://localhost/orders/7"
	for configured, want := range map[string]string{
		"/api/v1/purchase-orders/{{custom.order}}":      "/api/v1/purchase-orders/4711",
		"/in?order={{custom.order}}&code=opensesame":    "/in?order=4711&code=***",
		"/in?api_key={{custom.order}}":                  "/in?api_key=***",
		"/in/{{http.header.x-api-key}}":                 "/in/***",
		"/services/a1b2c3d4e5f6g7/{{custom.order}}.xml": "/services/***/4711.xml",
		"/old": "/new",
	} {
		m := message("x", "custom.order", "4711", "http.header.x-api-key", "from-sender")
		expect(t, newSink(t, server.URL+configured, "auth", "bearer", "token", "t0ps3cret"), m, delivered)
		if address, answer := m.Answer(); address != server.URL+want || answer != answered {
			t.Errorf("%s: reported %q and %q, want %q and %q", configured, address, answer, want, answered)
		}
	}
}
