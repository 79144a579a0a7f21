package api

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	waiting "github.com/fairlead-io/fairlead/internal/testkit/await"
)

// revocable is a backend whose tokens can be revoked, and whose node can be cut off.
type revocable struct {
	tokenBackend

	revoked, cutOff atomic.Bool
	// checked receives a value when a token is checked. closed is closed when a download ends.
	checked, closed chan struct{}
}

func (b *revocable) TokenOf(secret string) *Token {
	if b.revoked.Load() {
		return nil
	}
	select {
	case b.checked <- struct{}{}:
	default:
	}
	return b.tokenBackend.TokenOf(secret)
}

func (b *revocable) Ready(context.Context) error {
	if b.cutOff.Load() {
		return errors.New("no quorum")
	}
	return nil
}

func (*revocable) CreateBackup(_ context.Context, _ BackupRequest, w io.Writer) (BackupReport, error) {
	_, err := io.WriteString(w, "backup")
	return BackupReport{}, err
}

// Content returns endless content.
func (b *revocable) Content(context.Context, string, int) (*Content, error) {
	return &Content{Size: 1 << 60, Parts: 1, Body: endless{b.closed}}, nil
}

type endless struct{ closed chan struct{} }

func (endless) Read(p []byte) (int, error) { return len(p), nil }
func (e endless) Close() error             { close(e.closed); return nil }

func serveRevocable(t *testing.T) (*revocable, func(method, path string, body io.Reader) *http.Response) {
	t.Helper()
	b := &revocable{tokenBackend: tokenBackend{&secretBackend{sample(), map[string]string{}}}, checked: make(chan struct{}, 16), closed: make(chan struct{})}
	s := httptest.NewServer(NewServer(b, Options{TokensOnly: true, Log: slog.New(slog.DiscardHandler)}).Handler())
	t.Cleanup(s.Close)
	s.Client().Timeout = time.Minute
	return b, func(method, path string, body io.Reader) *http.Response {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), method, s.URL+path, body)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Authorization", "Bearer "+RoleAdmin)
		r.Header.Set("Content-Type", "application/json")
		resp, err := s.Client().Do(r)
		if err != nil {
			t.Fatal(err)
		}
		return resp
	}
}

func TestRevocationEndsAnEventStream(t *testing.T) {
	for name, busy := range map[string]bool{"idle": false, "busy": true} {
		t.Run(name, func(t *testing.T) {
			b, request := serveRevocable(t)
			b.live = make(chan Event, 1)
			resp := request(http.MethodGet, "/v1/events?follow=true", nil)
			defer resp.Body.Close()
			stream := bufio.NewReader(resp.Body)
			if _, err := stream.ReadString('\n'); err != nil || resp.StatusCode != http.StatusOK {
				t.Fatalf("open the stream: %s, %v", resp.Status, err)
			}
			b.revoked.Store(true)
			if busy {
				b.live <- Event{Index: 99, Text: "after the revocation"}
			}
			rest, err := io.ReadAll(stream)
			if errors.Is(err, context.DeadlineExceeded) || strings.Contains(string(rest), "after the revocation") {
				t.Errorf("the stream continued: %q, %v", rest, err)
			}
		})
	}
}

func TestRevocationEndsADownload(t *testing.T) {
	b, request := serveRevocable(t)
	resp := request(http.MethodGet, "/v1/messages/"+heldID+"/content", nil)
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Fatal(resp.Status)
	}
	b.revoked.Store(true)
	if _, err := io.Copy(io.Discard, resp.Body); !errors.Is(err, io.ErrUnexpectedEOF) && !strings.Contains(err.Error(), "reset") {
		t.Errorf("got %v, want a download that is cut off", err)
	}
	waiting.Receive(t, "the stream to close", b.closed)
}

func TestRevocationRejectsPartialRequest(t *testing.T) {
	b, request := serveRevocable(t)
	body, sender := io.Pipe()
	go func() {
		defer sender.Close()
		_, _ = io.WriteString(sender, `{"role":`)
		for range 3 { // on arrival, after the wait for the node, and for the first part of the body
			select {
			case <-b.checked:
			case <-time.After(30 * time.Second):
			}
		}
		b.revoked.Store(true)
		_, _ = io.WriteString(sender, `"admin"}`)
	}()
	resp := request(http.MethodPost, "/v1/tokens/successor", body)
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusUnauthorized {
		t.Errorf("got %s, want 401", resp.Status)
	}
}

func TestPartitionedNodeLimitsTokensToReads(t *testing.T) {
	b, request := serveRevocable(t)
	b.cutOff.Store(true)
	for route, want := range map[string]int{
		"GET /v1/status":                          http.StatusOK,
		"POST /v1/backup":                         http.StatusServiceUnavailable,
		"GET /v1/messages/" + heldID + "/content": http.StatusServiceUnavailable,
		"POST /v1/locations/supplier/poll":        http.StatusServiceUnavailable,
	} {
		method, path, _ := strings.Cut(route, " ")
		resp := request(method, path, strings.NewReader(`{"passphrase":"p"}`))
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10))
		resp.Body.Close()
		if resp.StatusCode != want || want != http.StatusOK && !strings.Contains(string(text), "socket") {
			t.Errorf("%s: got %s %q, want %d", route, resp.Status, text, want)
		}
	}
}
