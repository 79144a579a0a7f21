package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/popd"
	"github.com/fairlead-io/fairlead/internal/testkit/leaks"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	testUser     = "tester"
	testPassword = "s3cret-Passw0rd"
	// testWait limits every wait in a test.
	testWait = mailtest.Within
	// longIdle keeps sessions open in tests that are not about the idle timeout.
	longIdle = time.Hour
)

func TestMain(m *testing.M) { os.Exit(leaks.Run(m)) }

type testServer struct {
	*popd.Server
	props map[string]any
}

func startServer(t testing.TB, cfg popd.Config) *testServer {
	t.Helper()
	cfg.User, cfg.Password = testUser, testPassword
	server, err := popd.Start(cfg)
	if err != nil {
		t.Fatalf("start popd: %v", err)
	}
	t.Cleanup(func() {
		if err := server.Stop(); err != nil {
			t.Errorf("stop popd: %v", err)
		}
	})
	s := &testServer{Server: server, props: map[string]any{
		"address": server.Addr(), "user": testUser, "password": testPassword, "timeout": "10s",
	}}
	if cfg.TLS != popd.Plain {
		ca := filepath.Join(t.TempDir(), "ca.pem")
		if err := os.WriteFile(ca, server.CertificatePEM(), 0o600); err != nil {
			t.Fatal(err)
		}
		s.props["tls"] = map[popd.TLSMode]string{popd.STLS: "starttls", popd.Implicit: "implicit"}[cfg.TLS]
		s.props["ca_file"] = ca
	}
	return s
}

// commands returns how often the server has received a command.
func (s *testServer) commands(name string) int {
	n := 0
	for _, e := range s.Events() {
		if e.Command == name {
			n++
		}
	}
	return n
}

// faultOnce injects a fault into the next occurrence of a command.
func (s *testServer) faultOnce(command string, fault popd.Fault) {
	var used atomic.Bool
	s.SetFault(func(e popd.Event) popd.Fault {
		if e.Command != command || used.Swap(true) {
			return popd.None
		}
		return fault
	})
}

func decode(t testing.TB, props map[string]any) receiveProperties {
	t.Helper()
	data, err := json.Marshal(props)
	if err != nil {
		t.Fatal(err)
	}
	p, err := sdk.DecodeProperties[receiveProperties](data)
	if err != nil {
		t.Fatalf("properties: %v", err)
	}
	return p
}

func openTestSource(t testing.TB, props map[string]any, idle time.Duration) *source {
	t.Helper()
	p := decode(t, props)
	if err := p.Prepare(t.Context(), p.User, &p.Tokens); err != nil {
		t.Fatal(err)
	}
	return newSource(p, sdk.Env{Log: slog.New(slog.NewTextHandler(io.Discard, nil))}, idle)
}

func newTestSource(t testing.TB, props map[string]any) *source {
	t.Helper()
	s := openTestSource(t, props, longIdle)
	t.Cleanup(func() { s.Close() })
	return s
}

func testContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), testWait)
	t.Cleanup(cancel)
	return ctx
}

func mustList(t testing.TB, s *source, want int) []sdk.Item {
	t.Helper()
	items, err := s.List(testContext(t))
	if err != nil {
		t.Fatalf("list: %v", err)
	}
	if len(items) != want {
		t.Fatalf("listing has %d items, want %d", len(items), want)
	}
	return items
}

// read returns the parts of an item, as the SDK reads them.
func read(t testing.TB, s *source, item sdk.Item) ([]sdk.Part, [][]byte, *sdk.Content, error) {
	t.Helper()
	content, err := s.Open(testContext(t), item)
	if err != nil {
		return nil, nil, nil, err
	}
	var parts []sdk.Part
	var data [][]byte
	for part, err := range content.Parts {
		if err != nil {
			content.Close()
			return nil, nil, nil, err
		}
		b, err := io.ReadAll(part.Reader)
		if err != nil {
			content.Close()
			return nil, nil, nil, err
		}
		parts, data = append(parts, part), append(data, b)
	}
	return parts, data, content, content.Close()
}

func mustRead(t testing.TB, s *source, item sdk.Item) string {
	t.Helper()
	_, data, _, err := read(t, s, item)
	if err != nil {
		t.Fatalf("read %s: %v", item.Key, err)
	}
	return string(slices.Concat(data...))
}

func mustSettle(t testing.TB, s *source, items ...sdk.Item) {
	t.Helper()
	for _, item := range items {
		if err := s.Settle(testContext(t), item); err != nil {
			t.Fatalf("settle %s: %v", item.Key, err)
		}
	}
}

func mustFlush(t testing.TB, s *source) {
	t.Helper()
	if err := s.Flush(testContext(t)); err != nil {
		t.Fatalf("flush: %v", err)
	}
}

// plainMail returns an ordinary email.
func plainMail(n int) []byte {
	return fmt.Appendf(nil, "From: Ann <ann@example.org>\r\nTo: edi@example.org\r\nSubject: Order %d\r\nMessage-ID: <%d@example.org>\r\nDate: Mon, 05 Jan 2026 10:00:00 +0100\r\n\r\nbody %d\r\n", n, n, n)
}
