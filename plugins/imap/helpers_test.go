package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"testing"

	"github.com/emersion/go-imap/v2"
	"go.uber.org/goleak"

	"github.com/fairlead-io/fairlead/demo/imapd"
	"github.com/fairlead-io/fairlead/internal/testkit/leaks"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	testUser     = "tester"
	testPassword = "s3cret-Passw0rd"
	// testWait limits every wait in a test.
	testWait = mailtest.Within
)

func TestMain(m *testing.M) {
	// The test server leaks this goroutine: when a client disconnects in the middle of an email,
	// the server keeps holding a lock that its session then waits for.
	os.Exit(leaks.Run(m, goleak.IgnoreAnyFunction("github.com/emersion/go-imap/v2/imapserver.(*Conn).serve")))
}

// testServer is a server and the properties of an endpoint that uses it.
type testServer struct {
	*imapd.Server
	props map[string]any
}

func startServer(t testing.TB, extra ...imap.Cap) *testServer {
	t.Helper()
	server, err := imapd.Start(imapd.Config{User: testUser, Password: testPassword, Capabilities: extra})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Down)
	return &testServer{server, map[string]any{"address": server.Addr(), "user": testUser, "password": testPassword, "timeout": "10s"}}
}

func (s *testServer) deliver(t testing.TB, mail []byte, flags ...imap.Flag) imap.UID {
	t.Helper()
	uid, err := s.Deliver("INBOX", mail, imap.AppendOptions{Flags: flags})
	if err != nil {
		t.Fatal(err)
	}
	return uid
}

// stored is an email as stored on the server.
type stored struct {
	uid     imap.UID
	flags   []imap.Flag
	content []byte
}

// mails reads the mailbox through a separate source.
func (s *testServer) mails(t testing.TB) []stored {
	t.Helper()
	src := newTestSource(t, mailtest.With(s.props, "after_delivery", "keep", "search", "all"))
	var out []stored
	if err := src.begin(testContext(t)); err != nil {
		t.Fatal(err)
	}
	err := src.session.during(testContext(t), func() error {
		list, err := src.session.client.Fetch(imap.SeqSet{{Start: 1, Stop: 0}}, &imap.FetchOptions{
			UID: true, Flags: true, BodySection: []*imap.FetchItemBodySection{{Peek: true}},
		}).Collect()
		for _, m := range list {
			out = append(out, stored{m.UID, m.Flags, m.BodySection[0].Bytes})
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	src.Close()
	return out
}

func newTestSource(t testing.TB, props map[string]any) *source {
	t.Helper()
	return newAnySource(t, props).(*source)
}

func newAnySource(t testing.TB, props map[string]any) sdk.PolledSource {
	t.Helper()
	return newSourceWith(t, props, &memoryStore{})
}

// memoryStore is a checkpoint that several owners can share.
type memoryStore struct {
	data []byte
	err  error // returned by SaveCheckpoint
}

func (m *memoryStore) LoadCheckpoint(context.Context) ([]byte, error) { return m.data, nil }

func (m *memoryStore) SaveCheckpoint(_ context.Context, data []byte) error {
	if m.err == nil {
		m.data = data
	}
	return m.err
}

func newSourceWith(t testing.TB, props map[string]any, store *memoryStore) sdk.PolledSource {
	t.Helper()
	data, err := json.Marshal(props)
	if err != nil {
		t.Fatal(err)
	}
	p, err := sdk.DecodeProperties[receiveProperties](data)
	if err != nil {
		t.Fatalf("properties: %v", err)
	}
	s, err := openWithStore(t.Context(), p, sdk.Env{Log: slog.New(slog.NewTextHandler(io.Discard, nil))}, store)
	if err != nil {
		t.Fatal(err)
	}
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

func read(ctx context.Context, s sdk.PolledSource, item sdk.Item) ([]byte, *sdk.Content, error) {
	content, err := s.Open(ctx, item)
	if err != nil {
		return nil, nil, err
	}
	var all [][]byte
	for part, err := range content.Parts {
		var b []byte
		if err == nil {
			b, err = io.ReadAll(part.Reader)
		}
		if err != nil {
			content.Close()
			return nil, nil, err
		}
		all = append(all, b)
	}
	return slices.Concat(all...), content, content.Close()
}

func mustRead(t testing.TB, s *source, item sdk.Item) string {
	t.Helper()
	data, _, err := read(testContext(t), s, item)
	if err != nil {
		t.Fatalf("read %s: %v", item.Key, err)
	}
	return string(data)
}

// plainMail returns an ordinary email.
func plainMail(n int) []byte {
	return fmt.Appendf(nil, "From: Ann <ann@example.org>\r\nTo: edi@example.org\r\nSubject: Order %d\r\nMessage-ID: <%d@example.org>\r\n\r\nbody %d\r\n", n, n, n)
}
