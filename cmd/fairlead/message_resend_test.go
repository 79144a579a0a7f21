package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestResendAllStopsAtTheFirstError(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch body, _ := io.ReadAll(r.Body); r.URL.Path {
		case "/v1/messages/resend-preview":
			fmt.Fprint(w, `{"messages": [{"id": "c", "resends": 2}, {"id": "b", "name": "b.csv"}, {"id": "a"}]}`)
		case "/v1/messages/c/resend":
			if !strings.Contains(string(body), `"if_resends":2`) {
				t.Errorf("the request %s lacks the previewed number of resends", body)
			}
			fmt.Fprint(w, `{}`)
		case "/v1/messages/a/resend":
			t.Error("a message overtook the one that failed")
		default:
			w.WriteHeader(http.StatusConflict)
		}
	}))
	defer node.Close()
	r := fairlead(t, "message", "resend", "--all", "--yes", "--address", node.URL)
	if r.code == exitOK || !strings.Contains(r.out, "resent 1 of 3") || !strings.Contains(r.err, "stopped at b.csv") {
		t.Errorf("got %+v, want a failure at the second message", r)
	}
}

func TestResendAllWarnsOfSupersededVersions(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"messages": [{"id": "a", "superseded_by": "second-version"}], "warnings": ["overwrites"]}`)
	}))
	defer node.Close()
	r := fairlead(t, "message", "resend", "--all", "--dry-run", "--address", node.URL)
	if !strings.Contains(r.out, "second-version") || !strings.Contains(r.out, "overwrites") {
		t.Errorf("got %+v, want the newer version and the warning", r)
	}
	r = fairlead(t, "message", "resend", "--all", "--yes", "--address", node.URL)
	if r.code != exitOK || !strings.Contains(r.err, "overwrites") {
		t.Errorf("got %+v, want success with the warning", r)
	}
}
