package main

import (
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

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/plugins/http/client"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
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
	for _, r := range []*rig{elsewhere, unverified, valid} {
		r.receiver.Close(adaptertest.Endpoint{Name: "in", Receive: true}) // posts what is pending
	}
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
		p := newPoster("ACME", c, a)
		defer p.close()
		alertAfter := func(d time.Duration, want string) {
			t.Helper()
			time.Sleep(d)
			if got := a.text(); !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("got the alert %q, want %q", got, want)
			}
		}
		p.enqueue("<1>", packedMDN{})
		alertAfter(time.Minute, "retrying")
		c.up.Store(true)
		alertAfter(time.Minute, "")

		c.up.Store(false)
		c.posts.Store(0)
		for range 2 * maxPendingMDNs {
			p.enqueue("<2>", packedMDN{})
		}
		alertAfter(2*time.Hour, "gave up")
		alertAfter(alertLifetime, "")
		if got := c.posts.Load(); got != maxPendingMDNs*maxPostAttempts {
			t.Errorf("got %d attempts", got)
		}
	})
}
