package openapitest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
)

// maxRecorded limits the recording of a response that is not JSON, which may be endless.
const maxRecorded = 64 << 10

// Handler checks everything that next serves. Mismatches fail the test when it ends.
func (s *Spec) Handler(t testing.TB, next http.Handler) http.Handler {
	var mu sync.Mutex
	var failures []error
	t.Cleanup(func() {
		mu.Lock()
		defer mu.Unlock()
		for _, err := range failures {
			t.Error(err)
		}
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The body is recorded as the server reads it, so that slow and oversized ones still work.
		var body bytes.Buffer
		served := r.Clone(r.Context())
		served.Body = struct {
			io.Reader
			io.Closer
		}{io.TeeReader(r.Body, &body), r.Body}
		rec := &recorder{ResponseWriter: w, status: http.StatusOK}
		next.ServeHTTP(rec, served)
		if rec.body.Len() == 0 {
			return // the client disconnected or lost its access
		}
		e := Exchange{Request: r, RequestBody: body.Bytes(), Status: rec.status, Header: w.Header(), Body: rec.body.Bytes()}
		if err := s.Check(context.WithoutCancel(r.Context()), e); err != nil {
			mu.Lock()
			defer mu.Unlock()
			failures = append(failures, err)
		}
	})
}

type recorder struct {
	http.ResponseWriter
	status int
	body   bytes.Buffer
}

func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(p []byte) (int, error) {
	if r.body.Len() < maxRecorded || strings.HasSuffix(r.Header().Get("Content-Type"), "json") {
		r.body.Write(p)
	}
	return r.ResponseWriter.Write(p)
}

// Unwrap lets http.ResponseController reach the connection.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }
