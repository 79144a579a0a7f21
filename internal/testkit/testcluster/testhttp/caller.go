// Package testhttp provides the HTTP peers of a test cluster: a caller for its receive locations,
// and a service for its send ports.
package testhttp

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// ListenAddress reserves a loopback port. All nodes share the machine, so the port behaves like a
// floating address.
func ListenAddress(t testing.TB) string {
	t.Helper()
	port, release, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return fmt.Sprintf("127.0.0.1:%d", port)
}

// NewClient returns a client that reuses the connections of many concurrent callers.
func NewClient(t testing.TB) *http.Client {
	transport := &http.Transport{MaxIdleConnsPerHost: 64}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// Response is a complete response. Its Status is 0 after a network error, which Body describes.
type Response struct {
	Status          int
	MessageID, Body string
}

// Post sends one request with an idempotency key.
func Post(ctx context.Context, client *http.Client, url, key, body string) Response {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return Response{Body: err.Error()}
	}
	r.Header.Set("Idempotency-Key", key)
	r.Header.Set("Authorization", "Bearer test-token")
	response, err := client.Do(r)
	if err != nil {
		return Response{Body: err.Error()}
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return Response{Body: err.Error()}
	}
	return Response{response.StatusCode, response.Header.Get("Fairlead-Message-Id"), string(text)}
}

// PostUntilDecided repeats a request as the documentation tells callers to.
func PostUntilDecided(ctx context.Context, client *http.Client, url, key, body string) Response {
	for {
		a := Post(ctx, client, url, key, body)
		switch a.Status {
		case 0, http.StatusConflict, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
			if pause.For(ctx, 5*time.Millisecond) {
				continue
			}
		}
		return a
	}
}
