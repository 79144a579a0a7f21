package send

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestEchoedRequestCredentialsAreHidden(t *testing.T) {
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		key := strings.TrimPrefix(r.Header.Get("X-Api-Key"), "Key ")
		fmt.Fprintln(w, r.RequestURI, r.URL.Query(), key, strings.ReplaceAll(key, "/", `\/`), r.Header.Get("X-Order"))
	})
	const key = "zq/7+x"
	for _, c := range []struct{ path, header string }{
		{"/?key={{http.query.api_key}}", ""}, {"/?key={{custom.a}}", ""}, {"/{{http.query.api_key}}", ""}, {"/?key=zq7", ""},
		{"/", "{{http.header.x-auth-key}}"}, {"/", "Key {{custom.a}}"}, {"/", key},
	} {
		s := newSink(t, server.URL+c.path, "headers", object{"X-Api-Key": c.header, "X-Order": "{{custom.order}}"})
		m := message("x", "http.query.api_key", key, "http.header.x-auth-key", key, "custom.a", key, "custom.order", "PO-17")
		if err := expect(t, s, m, permanent, "***", "PO-17"); strings.Contains(err.Error(), "zq") {
			t.Errorf("%v: the error shows the key: %v", c, err)
		}
	}
}

func TestEchoedLiteralsAreHiddenWhateverTheirName(t *testing.T) {
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintln(w, r.URL.Query().Get("pin"), r.Header.Get("X-Pin"), r.Header.Get("Accept"))
	})
	s := newSink(t, server.URL+"/?pin=zq71", "headers", object{"X-Pin": "zq72", "Accept": "text/xml"})
	expect(t, s, message("x"), permanent, "*** *** text/xml")
}
