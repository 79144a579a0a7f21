package main

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// startPair starts a namespace server on 127.0.0.1 and a file server on 127.0.0.2.
func startPair(t *testing.T, settings ...string) (root, other samba) {
	t.Helper()
	root = startSamba(t, append(settings, "DFS=1")...)
	return root, samba{servers.StartAt(t, "samba", root.Port, append(settings, "LISTEN=127.0.0.2")...), "."}
}

// target returns the folder as the target of a link.
func (s samba) target() string { return s.Info["host"] + `\files\` + s.folder }

// link creates or replaces a link in the server's namespace, and returns properties that use it.
func (s samba) link(t *testing.T, name string, targets ...string) map[string]any {
	t.Helper()
	at := filepath.Join(s.Dir, "dfs", name)
	check(t, os.MkdirAll(filepath.Dir(at), 0o755))
	check(t, os.RemoveAll(at))
	check(t, os.Symlink("msdfs:"+strings.Join(targets, ","), at))
	return s.with(map[string]any{"share": "dfs", "directory": name})
}

func plus(properties map[string]any, pairs ...any) map[string]any {
	properties = maps.Clone(properties)
	for i := 0; i < len(pairs); i += 2 {
		properties[pairs[i].(string)] = pairs[i+1]
	}
	return properties
}

// roundTrip sends a file through the properties, checks that it is in folder, and receives it.
func roundTrip(t *testing.T, properties map[string]any, folder samba) {
	t.Helper()
	send(t, plus(properties, "name", "a.edi"), "order")
	folder.wantFile(t, "a.edi", "order")
	if got := drain(t, newSource(t, properties)); len(got) != 1 || got["a.edi"] != "order" || len(folder.names(t)) != 0 {
		t.Errorf("received %v and left %v, want a.edi and nothing", got, folder.names(t))
	}
}

func TestDFSLinks(t *testing.T) {
	t.Parallel()
	root, other := startPair(t)
	t.Run("to another share", func(t *testing.T) {
		folder := root.another(t)
		roundTrip(t, root.link(t, "share", folder.target()), folder)
	})
	t.Run("to another server", func(t *testing.T) {
		folder := other.another(t)
		properties := root.link(t, "größe/edi 📦", folder.target())
		roundTrip(t, properties, folder)
		if got := adaptertest.Examine(t, adapter(), true, properties).GetSteps()[0].GetDetail(); !strings.Contains(got, folder.target()) {
			t.Errorf("the examination reports %q, want the target", got)
		}
	})
	t.Run("to another link", func(t *testing.T) {
		folder := other.another(t)
		root.link(t, "second", folder.target())
		roundTrip(t, root.link(t, "first", `127.0.0.1\dfs\second`), folder)
	})
	t.Run("root referral", func(t *testing.T) {
		folder := root.another(t)
		roundTrip(t, folder.with(map[string]any{"share": "alias"}), folder)
	})
	t.Run("no link", func(t *testing.T) {
		folder := samba{root.Server, "../dfs/plain"}
		check(t, os.Mkdir(folder.path(""), 0o777))
		check(t, os.Chown(folder.path(""), servers.SessionUID, servers.SessionUID))
		roundTrip(t, root.with(map[string]any{"share": "dfs", "directory": "plain"}), folder)
	})
	t.Run("new directories, claims and moves", func(t *testing.T) {
		folder := other.another(t)
		properties := root.link(t, "deep", folder.target())
		send(t, plus(properties, "directory", "DEEP/a/b", "create_directories", true, "name", "x"), "order")
		drain(t, newSource(t, plus(properties, "directory", "deep/a/b", "claim", true, "after_delivery", "move", "move_to", "../done")))
		folder.wantFile(t, "a/done/x", "order")
	})
	t.Run("below the directory", func(t *testing.T) {
		folder := other.another(t)
		folder.put(t, "a", []byte("order"))
		properties := root.link(t, "tree/branch", folder.target())
		if got := drain(t, newSource(t, plus(properties, "directory", "tree", "max_depth", 1))); got["branch/a"] != "order" {
			t.Errorf("received %v, want branch/a", got)
		}
	})
	t.Run("rename across servers", func(t *testing.T) {
		root.link(t, "temp", root.another(t).target())
		k := newSink(t, plus(root.link(t, "final", other.another(t).target()), "temporary_directory", "temp"))
		wantPaused(t, k.Send(t.Context(), message(t, "a", "order")), "in the same DFS folder")
	})
	t.Run("errors", func(t *testing.T) {
		for remedy, properties := range map[string]map[string]any{
			"links that refer to each other": root.link(t, "loop", `127.0.0.1\dfs\loop`),
			"no target of DFS folder":        root.link(t, "dead", `127.0.0.2\missing`),
			"check the directory property":   root.with(map[string]any{"share": "dfs", "directory": "missing"}),
			"check the share property":       root.with(map[string]any{"share": "missing"}),
		} {
			_, err := newSource(t, properties).List(t.Context())
			wantPaused(t, err, remedy)
		}
	})
	t.Run("changed target", func(t *testing.T) { testChangedTarget(t, root, other) })
	t.Run("failover", func(t *testing.T) {
		first, second := other.another(t), root.another(t)
		k := newSink(t, plus(root.link(t, "replicated", first.target(), second.target()), "name", "{{smb.name}}"))
		check(t, k.Send(t.Context(), message(t, "a", "one")))
		other.Kill(t)
		check(t, k.Send(t.Context(), message(t, "b", "two")))
		first.wantFile(t, "a", "one")
		second.wantFile(t, "b", "two")
	})
}

func testChangedTarget(t *testing.T, root, other samba) {
	before, after := root.another(t), other.another(t)
	before.put(t, "old", nil)
	after.put(t, "new", nil)
	p, err := decode[receiveProperties](t, root.link(t, "moved", before.target()))
	check(t, err)
	e, err := newEndpoint(t.Context(), p.connection, testlog.New(t))
	check(t, err)
	n, err := e.connect(t.Context(), "moved", func(s *share) files.FileSystem { return s })
	check(t, err)
	defer n.Close()
	want := func(name string) {
		t.Helper()
		if got, err := n.List(t.Context(), "moved"); err != nil || len(got) != 1 || got[0].Name() != name {
			t.Fatalf("listed %v, %v; want %s", got, err, name)
		}
	}
	want("old")
	root.link(t, "moved", after.target())
	want("old")
	e.referrals.Expire(e.pathOf("moved"))
	want("new")
}

// Each dialect protects the request for a referral in its own way.
func TestDFSWithEachKindOfSecurity(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{"server max protocol = SMB2_02", "server max protocol = SMB3_02", "server smb encrypt = required"} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			root := startSamba(t, "DFS=1", "GLOBAL=server signing = mandatory\n"+setting)
			folder := root.another(t)
			roundTrip(t, root.link(t, "edi", folder.target()), folder)
		})
	}
}
