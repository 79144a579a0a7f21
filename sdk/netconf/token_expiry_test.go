package netconf

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"
)

func TestTokenIsReplacedBeforeItExpires(t *testing.T) {
	var issued atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": "token%d", "expires_in": 3600}`, issued.Add(1))
	}))
	defer server.Close()
	tokens := Tokens{TokenURL: server.URL, cache: &tokenCache{}}
	for _, step := range []struct {
		elapsed time.Duration
		want    string
	}{{0, "token1"}, {30 * time.Minute, "token1"}, {29*time.Minute + 59*time.Second, "token2"}, {0, "token2"}} {
		tokens.cache.until = tokens.cache.until.Add(-step.elapsed)
		if got, err := tokens.AccessToken(t.Context()); got != step.want || err != nil {
			t.Fatalf("after another %v: got %q, %v; want %s", step.elapsed, got, err, step.want)
		}
	}
}
