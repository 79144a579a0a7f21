package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/plugins/http/client"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestAsynchronousMDNGoesOnlyToTheConfiguredURL(t *testing.T) {
	t.Parallel()
	posted := make(chan string, 10)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		posted <- string(must(io.ReadAll(r.Body)))
	}))
	defer server.Close()
	asking := func(path, sign string) *rig {
		return start(t, setup{
			partner: tree{"mdn_url": server.URL + "/mdn"}, port: tree{"mdn": none, "sign": sign},
			request: setHeader("Receipt-Delivery-Option", server.URL+path),
		})
	}
	elsewhere, unverified, valid := asking("/other", "sha1"), asking("/mdn", none), asking("/mdn", "sha1")
	wantError(t, elsewhere.send(document), true, "not configured for you")
	wantError(t, unverified.send(document), true, "400")
	must(valid.exchange(document, sdk.Accepted))
	await.Until(t, "an MDN is posted", func() bool { return len(posted) > 0 })
	if n := len(posted); n != 1 || !strings.Contains(<-posted, "; processed\r\n") {
		t.Errorf("got %d MDNs, want one that is positive", n)
	}
}

type flakyClient struct {
	sdk.Examiner
	up    atomic.Bool
	posts atomic.Int64
}

func (c *flakyClient) Close() error { return nil }

func (c *flakyClient) Post(context.Context, http.Header, *io.SectionReader) (*client.Reply, error) {
	if c.posts.Add(1); c.up.Load() {
		return nil, nil
	}
	return nil, errors.New("down")
}

func TestPosterRetriesWithinLimits(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c, a := &flakyClient{}, newAlerts(slog.New(slog.DiscardHandler))
		store := newMDNStore(func(context.Context, []byte) error { return nil }, a)
		p := newPoster(c, store, a, func(*outgoingMDN) {})
		defer p.close()
		alertAfter := func(d time.Duration, want string) {
			t.Helper()
			time.Sleep(d)
			if got := a.text(); !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("got the alert %q, want %q", got, want)
			}
		}
		p.enqueue(&outgoingMDN{}, func() {})
		alertAfter(time.Minute, "retrying")
		c.up.Store(true)
		alertAfter(time.Minute, "")

		c.up.Store(false)
		c.posts.Store(0)
		for range 2 * maxPendingMDNs {
			p.enqueue(&outgoingMDN{}, func() {})
		}
		alertAfter(2*time.Hour, "gave up")
		alertAfter(alertLifetime, "")
		if left := store.restore(store.encode()); len(left) > 0 {
			t.Errorf("%d MDNs are still saved", len(left))
		}
		if got := c.posts.Load(); got != maxPendingMDNs*maxPostAttempts {
			t.Errorf("got %d attempts", got)
		}
	})
}

func TestMDNsThatExceedTheCheckpointAreReported(t *testing.T) {
	a := newAlerts(slog.New(slog.DiscardHandler))
	store := newMDNStore(nil, a)
	for range maxPendingMDNs {
		m := &outgoingMDN{Body: make([]byte, 1000)}
		rand.Read(m.Body)
		store.add(m)
	}
	data := store.encode()
	kept := len(newMDNStore(nil, a).restore(data))
	if len(data) > sdk.MaxCheckpoint || kept < 400 || !strings.Contains(a.text(), fmt.Sprint(": ", maxPendingMDNs-kept, " pending MDNs were lost")) {
		t.Errorf("kept %d MDNs in %d bytes, with the alert %q", kept, len(data), a.text())
	}
}

func TestPendingMDNSkipsASourceThatHasClosed(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c, a := &flakyClient{}, newAlerts(slog.New(slog.DiscardHandler))
		c.up.Store(true)
		store := newMDNStore(func(context.Context, []byte) error { return nil }, a)
		open := func() (*source, *poster) {
			p := newPoster(c, store, a, func(*outgoingMDN) {})
			return &source{alerts: a, store: store, partners: map[string]*partner{"acme": {poster: p}}}, p
		}
		second, closed := open()
		third, running := open()
		second.successor.Store(third)
		closed.close()
		second.resume(t.Context(), []*outgoingMDN{{Partner: "acme"}})
		time.Sleep(time.Minute)
		if c.posts.Load() != 1 {
			t.Errorf("got %d posts, want 1", c.posts.Load())
		}

		running.close()
		second.resume(t.Context(), []*outgoingMDN{{Partner: "acme"}})
		if saved := newMDNStore(nil, a).restore(store.encode()); len(saved) != 1 || a.text() != "" {
			t.Errorf("%d MDNs are saved for the next start, with the alert %q", len(saved), a.text())
		}
	})
}
