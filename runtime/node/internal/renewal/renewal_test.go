package renewal

import (
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestOnlyACompleteRenewalCounts(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		dir := t.TempDir()
		cert, key, next, password := filepath.Join(dir, "cert"), filepath.Join(dir, "key"), filepath.Join(dir, "next"), filepath.Join(dir, "password")
		issue := func(keyFile string) error {
			c, err := certificates.New(nil, nil)
			if err != nil {
				return err
			}
			return c.Write(cert, keyFile)
		}
		properties := map[string]any{"password": "${file:" + password + "}", "tls": map[string]any{"certificate": "${file:" + cert + "}", "key": "${file:" + key + "}"}}
		var listens atomic.Bool
		w := New(Config{
			Resolve: config.Resolver{}.Resolve, Deployed: func(Endpoint) bool { return true },
			Listens: func(Endpoint) bool { return listens.Load() }, Log: slog.New(slog.DiscardHandler),
		})
		go w.Run(t.Context())
		after := func(step string, err error, want uint64) {
			t.Helper()
			w.Renewals("in", true, properties)
			time.Sleep(3*pollInterval + time.Millisecond)
			if got := w.Renewals("in", true, properties); err != nil || got != want {
				t.Fatalf("%s: %d renewals, %v; want %d", step, got, err, want)
			}
		}
		after("start", issue(key), 0)
		after("new password", os.WriteFile(password, []byte("dummy"), 0o600), 0)
		after("deleted certificate", os.Remove(cert), 0)
		after("certificate without its key", issue(next), 0)
		incomplete := w.Warnings()
		after("key", os.Rename(next, key), 1)
		if len(incomplete) != 1 || len(w.Warnings()) != 0 {
			t.Errorf("got the warnings %v without the key, and %v with it", incomplete, w.Warnings())
		}
		after("no change", nil, 1)

		// A new owner can start with unusable files.
		w.Renewals("in", true, nil)
		after("start with the wrong key", issue(next), 0)
		after("matching key", os.Rename(next, key), 1)
		ca := filepath.Join(dir, "ca")
		properties["client_ca_file"] = ca
		after("start without the CA file", nil, 0)
		after("CA file", os.Link(cert, ca), 1)
		after("no further change", nil, 1)

		listens.Store(true)
		after("a listener without a change", nil, 1)
		after("a listener's token", os.WriteFile(password, []byte("other"), 0o600), 2)
		after("a listener's deleted key", os.Rename(key, next), 2)
		after("its key", os.Rename(next, key), 3)
		after("a listener's deleted token", os.Remove(password), 4)
		after("no change to the closed listener", nil, 4)
		after("its token", os.WriteFile(password, []byte("other"), 0o600), 5)
	})
}
