package main

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// put creates a file atomically.
func (s *testServer) put(t testing.TB, name string, content []byte) {
	t.Helper()
	temporary := filepath.Join(s.Dir, temporaryName("put"))
	if err := os.WriteFile(temporary, content, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(temporary, filepath.Join(s.Dir, name)); err != nil {
		t.Fatal(err)
	}
}

func (s *testServer) received(t testing.TB) []adaptertest.Received {
	t.Helper()
	var out []adaptertest.Received
	for _, name := range s.names(t) {
		if files.IsTemporary(name) {
			continue
		}
		content, err := os.ReadFile(filepath.Join(s.Dir, name))
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, adaptertest.Received{Name: name, Content: content})
	}
	return out
}

// remaining returns the files on the server, with claimed files under their original names.
func (s *testServer) remaining(t testing.TB) []string {
	all := slices.DeleteFunc(s.names(t), func(name string) bool { return name == "done" })
	for i, name := range all {
		if strings.HasPrefix(name, "fairlead-claim-") {
			all[i] = strings.TrimSuffix(strings.SplitN(name, "-", 6)[5], ".claim")
		}
	}
	return all
}

// startProxied starts a server whose control and data connections pass through a proxy.
func startProxied(t testing.TB, cfg ftpd.Config) (*testServer, *adaptertest.Proxy) {
	t.Helper()
	var proxy atomic.Pointer[adaptertest.Proxy]
	cfg.WrapData = func(l net.Listener) (net.Listener, error) { return proxy.Load().Intercept(l) }
	s := startServer(t, cfg)
	p := adaptertest.NewProxy(t, s.Addr())
	proxy.Store(p)
	s.props["address"] = p.Addr
	return s, p
}

func sinkFixture(cfg ftpd.Config, properties ...any) func(testing.TB) adaptertest.SinkFixture {
	return func(t testing.TB) adaptertest.SinkFixture {
		s, p := startProxied(t, cfg)
		props := with(s.props, properties...)
		return adaptertest.SinkFixture{
			Properties: props, SameName: with(props, "name", "orders.edi"), Received: s.received,
			Proxy: p, Down: p.Down, Up: p.Up,
		}.WithFolder(s.Dir)
	}
}

// The conformance tests are not parallel, because the kit checks the process for leaked goroutines.
func TestConformance(t *testing.T) {
	for name, cfg := range map[string]ftpd.Config{
		"plain with MLSD":    {},
		"explicit with LIST": {TLS: ftpd.Explicit, DisableMLSD: true},
	} {
		t.Run(name, func(t *testing.T) {
			for after, properties := range map[string][]any{
				files.AfterDelete: nil,
				files.AfterKeep:   nil,
				"claim":           {"after_delivery", "delete", "claim", true},
				"claim and move": {
					"after_delivery", "move", "claim", true, "max_depth", 2,
					"move_to", "done/{{now:2006/01}}", "move_name", "{{ftp.name}}.{{ftp.size}}",
				},
			} {
				t.Run("source, "+after, func(t *testing.T) {
					if properties == nil {
						properties = []any{"after_delivery", after}
					}
					adaptertest.Source(t, adaptertest.SourceCase{
						Concurrent: true, SecondProcess: true,
						Adapter: adapter(), NameProperty: "ftp.name", Kept: after == files.AfterKeep,
						New: func(t testing.TB) adaptertest.SourceFixture {
							s, p := startProxied(t, cfg)
							return adaptertest.SourceFixture{
								Properties: with(with(s.props, "stable_for", "0s"), properties...),
								Put:        s.put, Replace: s.put, Remaining: s.remaining, Proxy: p, Down: p.Down, Up: p.Up,
							}.WithFolder(s.Dir)
						},
					})
				})
			}
			t.Run("sink", func(t *testing.T) {
				adaptertest.Sink(t, adaptertest.SinkCase{
					Concurrent: true, DeliveryIDs: true,
					Adapter: adapter(), Deduplicates: true, Probes: true,
					New: sinkFixture(cfg, "name", "{{fairlead.id}}.bin"),
				})
			})
		})
	}
}

func TestSinkConformanceWithOtherPlacements(t *testing.T) {
	for name, properties := range map[string][]any{
		"name is never free": {"name", "{{fairlead.id}}", "if_exists", "fail"},
		"taken names marked": {"name", "{{fairlead.id}}", "if_exists", "rename", "create_directories", true},
	} {
		t.Run(name, func(t *testing.T) {
			adaptertest.Sink(t, adaptertest.SinkCase{
				Concurrent: true, DeliveryIDs: true,
				Adapter: adapter(), Deduplicates: true, Probes: true,
				New: sinkFixture(ftpd.Config{}, properties...),
			})
		})
	}
}
