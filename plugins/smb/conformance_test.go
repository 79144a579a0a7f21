package main

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// samba is a folder in a real server's share. Tests inspect it directly on disk.
type samba struct {
	*servers.Server
	folder string
}

func startSamba(t testing.TB, settings ...string) samba {
	t.Helper()
	return samba{servers.Start(t, "samba", settings...), "."}
}

// another returns a new empty folder on the same server.
func (s samba) another(t testing.TB) samba {
	t.Helper()
	dir, err := os.MkdirTemp(s.Data, "folder-")
	if err == nil {
		err = os.Chown(dir, servers.SessionUID, servers.SessionUID)
	}
	if err != nil {
		t.Fatal(err)
	}
	return samba{s.Server, filepath.Base(dir)}
}

func (s samba) path(name string) string { return filepath.Join(s.Data, s.folder, name) }

func (s samba) with(properties map[string]any) map[string]any {
	all := map[string]any{
		"address": s.Address(0), "share": s.Info["share"], "user": s.Info["user"], "password": s.Info["password"],
		"directory": s.folder, "timeout": "10s",
	}
	maps.Copy(all, properties)
	return all
}

// put creates a file atomically.
func (s samba) put(t testing.TB, name string, content []byte) {
	t.Helper()
	temp := filepath.Join(s.Dir, "staged-"+filepath.Base(s.folder))
	err := errors.Join(os.WriteFile(temp, content, 0o600), os.Chown(temp, servers.SessionUID, servers.SessionUID),
		os.Rename(temp, s.path(name)))
	if err != nil {
		t.Fatal(err)
	}
}

func (s samba) names(t testing.TB) []string {
	t.Helper()
	entries, err := os.ReadDir(s.path("."))
	if err != nil {
		t.Fatal(err)
	}
	names := []string{}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// proxied returns the properties of an endpoint that connects through a new proxy.
func (s samba) proxied(t testing.TB, properties map[string]any) (map[string]any, *adaptertest.Proxy) {
	t.Helper()
	p := adaptertest.NewProxy(t, s.Address(0))
	all := s.with(properties)
	all["address"] = p.Addr
	return all, p
}

func (s samba) source(t testing.TB, properties map[string]any) adaptertest.SourceFixture {
	properties, p := s.proxied(t, properties)
	return adaptertest.SourceFixture{
		Properties: properties, Put: s.put, Replace: s.put, Proxy: p, Down: p.Down, Up: p.Up,
		Remaining: func(t testing.TB) []string {
			t.Helper()
			all := []string{}
			for _, name := range s.names(t) {
				if claimed := strings.SplitN(name, "-", 6); strings.HasPrefix(name, "fairlead-claim-") {
					name = strings.TrimSuffix(claimed[5], ".claim") // still present under its claimed name
				}
				if name != "done" {
					all = append(all, name)
				}
			}
			return all
		},
	}.WithFolder(s.path(""))
}

func TestSourceConformance(t *testing.T) {
	for name, properties := range map[string]map[string]any{
		"delete":         {"stable_for": "0s"},
		"stable":         {"stable_for": "150ms"},
		"keep":           {"stable_for": "0s", "after_delivery": "keep"},
		"claim and move": {"stable_for": "0s", "claim": true, "after_delivery": "move", "move_to": "done/{{now:2006}}", "move_name": "{{smb.name}}.{{smb.size}}"},
	} {
		t.Run(name, func(t *testing.T) {
			var server samba
			if !adaptertest.InSecondProcess() {
				server = startSamba(t)
			}
			adaptertest.Source(t, adaptertest.SourceCase{
				Adapter: adapter(), Concurrent: true, SecondProcess: true,
				New:          func(t testing.TB) adaptertest.SourceFixture { return server.another(t).source(t, properties) },
				NameProperty: "smb.name",
				// Windows does not allow quotes in names, so Samba lists such files under
				// mangled names.
				Names: []string{"with space.txt", " leading space.txt", "größe 中文.txt", "-dash.txt", "100%.txt", "semi;colon=.txt", "[brackets].txt"},
				Kept:  properties["after_delivery"] == "keep",
			})
		})
	}
}

func TestSinkConformance(t *testing.T) {
	for name, properties := range map[string]map[string]any{
		"name of its own":    {"name": "{{fairlead.id}}.bin"},
		"name is never free": {"name": "{{fairlead.id}}", "if_exists": "fail"},
		"taken names marked": {"name": "{{fairlead.id}}", "if_exists": "rename"},
	} {
		t.Run(name, func(t *testing.T) {
			server := startSamba(t)
			adaptertest.Sink(t, adaptertest.SinkCase{
				Adapter: adapter(), Concurrent: true, DeliveryIDs: true,
				New: func(t testing.TB) adaptertest.SinkFixture {
					s := server.another(t)
					properties, p := s.proxied(t, properties)
					sameName := maps.Clone(properties)
					sameName["name"] = "orders.edi"
					return adaptertest.SinkFixture{
						Properties: properties, SameName: sameName, Received: s.received, Take: s.take,
						Proxy: p, Down: p.Down, Up: p.Up,
					}.WithFolder(s.path(""))
				},
				Deduplicates: true,
				Probes:       true,
			})
		})
	}
}

// received returns what a consumer sees if it ignores only hidden files.
func (s samba) received(t testing.TB) []adaptertest.Received {
	t.Helper()
	var all []adaptertest.Received
	for _, name := range s.names(t) {
		if strings.HasPrefix(name, ".") {
			continue
		}
		content, err := os.ReadFile(s.path(name))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, adaptertest.Received{Name: name, Content: content})
	}
	return all
}

// take simulates a consumer that empties the folder.
func (s samba) take(t testing.TB) {
	t.Helper()
	for _, r := range s.received(t) {
		if err := os.Remove(s.path(r.Name)); err != nil {
			t.Fatal(err)
		}
	}
}
