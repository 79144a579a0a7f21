package main

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// testdata/README.md describes the recording.
func released(name string) []byte { return must(os.ReadFile("testdata/0.7.0/" + name)) }

func TestReleasedCheckpointOpensWhole(t *testing.T) {
	t.Parallel()
	a := newAlerts(slog.New(slog.DiscardHandler))
	all := newMDNStore(nil, a).restore(released("checkpoint.bin"))
	lasting := a.lasting() // unlike text, it includes expired alerts
	if lost := lasting[alertKey{lostMDN, "GONE"}]; len(lasting) != 1 || !strings.Contains(lost.Text, "order-9") || lost.Expires.IsZero() {
		t.Errorf("got the alerts %v", lasting)
	}
	if len(all) != 3 {
		t.Fatalf("got %d MDNs, want 3", len(all))
	}
	const id = "01a2d8a5-839b-7b14-9f3f-3e6da88bfd34"
	m := all[0]
	if m.Partner != "ACME" || m.OriginalID != "<order-1@partner>" || m.MessageID != id || !strings.Contains(m.Summary, "processed") {
		t.Errorf("got %q", []string{m.Partner, m.OriginalID, m.MessageID, m.Summary})
	}

	dir := t.TempDir()
	must(0, os.WriteFile(filepath.Join(dir, id+"-unconfirmed.tar"), nil, 0o600))
	unconfirmedProof(filepath.Join(dir, filepath.Base(string(m.Archived)))).confirm(a)
	if _, err := os.Stat(filepath.Join(dir, id+"-received.tar")); err != nil {
		t.Errorf("the proof was not confirmed: %v", err)
	}
}

// earlierOwner is a location that only saves the released checkpoint.
type earlierOwner struct {
	env   sdk.Env
	saved chan error
}

func (o earlierOwner) Close() error { return nil }

func (o earlierOwner) Run(ctx context.Context, _ sdk.Deliver) error {
	o.saved <- o.env.SaveCheckpoint(ctx, released("checkpoint.bin"))
	<-ctx.Done()
	return nil
}

func saveReleasedCheckpoint(t *testing.T) {
	saved := make(chan error, 1)
	a := adapter()
	a.Receive = sdk.Pushed(func(_ context.Context, _ struct{}, env sdk.Env) (sdk.PushedSource, error) {
		return earlierOwner{env, saved}, nil
	})
	adaptertest.Start(t, a, adaptertest.Endpoint{Name: "in", Receive: true, Properties: tree{}})
	await.Until(t, "the checkpoint is saved", func() bool { return len(saved) > 0 })
	must(0, <-saved)
}

func TestReleasedPendingMDNsArePosted(t *testing.T) {
	t.Parallel()
	type request struct {
		Header     http.Header
		Body, path string
	}
	var recorded map[string]request
	must(0, json.Unmarshal(released("posted.json"), &recorded))
	posted := make(chan request, 10)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		posted <- request{r.Header, string(must(io.ReadAll(r.Body))), r.URL.Path}
	}))
	defer server.Close()
	partner := func(id string) tree {
		return tree{"id": id, "certificates": acme().crt, "mdn_url": server.URL + "/" + id}
	}

	saveReleasedCheckpoint(t)
	start(t, setup{location: tree{"partners": []tree{partner("ACME"), partner("BOLT")}}})
	await.Until(t, "all MDNs are posted", func() bool { return len(posted) >= len(recorded) })
	for range len(recorded) {
		got := <-posted
		id := got.Header.Get("Message-ID")
		want, ok := recorded[id]
		delete(recorded, id)
		if !ok || got.Body != want.Body || got.path != "/"+got.Header.Get("AS2-To") {
			t.Errorf("%s: got %q at %s, want %q", id, got.Body, got.path, want.Body)
		}
		for name, values := range want.Header {
			if got.Header.Get(name) != values[0] {
				t.Errorf("%s: got %s: %s, want %s", id, name, got.Header.Get(name), values[0])
			}
		}
	}
}

func TestRepeatMatchesTheReleasedKeyAndFingerprint(t *testing.T) {
	t.Parallel()
	r := start(t, setup{partner: tree{"id": "ACME"}, port: tree{"id": "ACME", "mdn": none}, request: setHeader("Message-ID", "<order-1@partner>")})
	got := must(r.exchange("ISA*1~", sdk.Accepted))
	if got.Key != "key:ACME SHOP order-1@partner" || got.Fingerprint != 0x664b595be8a81c4b {
		t.Errorf("got the key %q and the fingerprint %#x", got.Key, got.Fingerprint)
	}
}
