package testhttp

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

// ScriptedService answers the request "STATUS SIZE" with that status and SIZE bytes of [ResponseBody].
type ScriptedService struct {
	*httptest.Server
	// Calls counts the requests.
	Calls atomic.Int64
}

// StartScriptedService starts a service that runs until the test ends.
func StartScriptedService(t testing.TB) *ScriptedService {
	s := &ScriptedService{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, size := http.StatusBadRequest, int64(0)
		_, _ = fmt.Fscan(r.Body, &status, &size) // a malformed request gets the defaults
		s.Calls.Add(1)
		w.Header().Set("Retry-After", "600")
		w.WriteHeader(status)
		_, _ = io.Copy(w, ResponseBody(size)) // the caller may disconnect
	}))
	t.Cleanup(s.Close)
	return s
}

// ResponseBody returns size pseudorandom bytes, the same on every call.
func ResponseBody(size int64) io.Reader { return io.LimitReader(rand.NewChaCha8([32]byte{}), size) }
