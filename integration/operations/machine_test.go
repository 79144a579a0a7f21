package operations

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// machine adds folders and checks to a machine of the harness.
type machine struct {
	*testcluster.Machine
	t testing.TB
}

func newMachine(t testing.TB) *machine {
	t.Helper()
	m := &machine{testcluster.NewMachine(t), t}
	m.Env = append(m.Env, "FAIRLEAD_PASSPHRASE=correct horse", "FAIRLEAD_NODE__ADAPTER_DIRS="+testcluster.AdapterDir(t, "file", "ftp", "queue"))
	return m
}

// startHealthy starts the node and waits until it has no alerts.
func (m *machine) startHealthy() {
	m.t.Helper()
	m.Start()
	m.AwaitOutput("nothing needs attention", "status")
}

// folder is a partner's directory.
type folder struct {
	t   testing.TB
	dir string
}

func (m *machine) folder(name string) folder {
	m.t.Helper()
	dir := filepath.Join(m.Dir, name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		m.t.Fatal(err)
	}
	return folder{m.t, dir}
}

func (f folder) put(names ...string) {
	f.t.Helper()
	for _, name := range names {
		if err := testcluster.PutFile(filepath.Join(f.dir, name), []byte("content of "+name), 0o644); err != nil {
			f.t.Fatal(err)
		}
	}
}

func (f folder) list() string {
	f.t.Helper()
	entries, err := os.ReadDir(f.dir)
	if err != nil {
		f.t.Fatal(err)
	}
	var names []string
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			names = append(names, e.Name())
		}
	}
	return strings.Join(names, " ")
}

// has waits until the folder contains exactly these names.
func (f folder) has(names ...string) {
	f.t.Helper()
	want := strings.Join(names, " ")
	await.Success(f.t, testcluster.Timeout, func() error {
		if got := f.list(); got != want {
			return errors.New(filepath.Base(f.dir) + " has " + got + ", want " + want)
		}
		return nil
	})
}

// unseen fails the test if data contains the text.
func (m *machine) unseen(text string, data []byte) {
	m.t.Helper()
	if bytes.Contains(data, []byte(text)) {
		m.t.Errorf("%q appears in plain text", text)
	}
}

// file writes a file on the machine, in which DIR stands for its directory.
func (m *machine) file(name, text string) string {
	m.t.Helper()
	path := filepath.Join(m.Dir, name)
	if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "DIR", m.Dir)), 0o600); err != nil {
		m.t.Fatal(err)
	}
	return path
}

func (m *machine) deploy(text string) {
	m.t.Helper()
	m.Run("deploy", m.file("app.yaml", text))
}

// counts waits for each item to arrive, and fails if one arrives more often than wanted. The
// port names files ITEM-ID.
func (f folder) counts(want map[string]int) {
	f.t.Helper()
	await.Success(f.t, testcluster.Timeout, func() error {
		got := map[string]int{}
		for _, name := range strings.Fields(f.list()) {
			item, _, _ := strings.Cut(name, "-")
			if got[item]++; got[item] > want[item] {
				f.t.Fatalf("%s arrived %d times, want %d", item, got[item], want[item])
			}
		}
		for item, n := range want {
			if got[item] != n {
				return errors.New(item + " has not arrived")
			}
		}
		return nil
	})
}

// startHeld is startHealthy for a node whose locations wait for a decision.
func (m *machine) startHeld(env ...string) {
	m.t.Helper()
	m.Start(env...)
	m.AwaitOutput("quorum, leader", "status")
}
