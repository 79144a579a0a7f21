package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// site is a single node that moves files between the folders of one directory. Its ports name
// files by message ID, so every duplicate is an extra file.
type site struct {
	t    *testing.T
	c    *testcluster.Cluster
	root string
}

func newSite(t *testing.T, files ...string) *site {
	s := &site{t: t, c: testcluster.Start(t, 1, testcluster.Adapters(t, "file")), root: t.TempDir()}
	s.mkdir("in/sub", "test", "real")
	s.put(files...)
	return s
}

func (s *site) mkdir(names ...string) {
	for _, name := range names {
		if err := os.MkdirAll(filepath.Join(s.root, name), 0o755); err != nil {
			s.t.Fatal(err)
		}
	}
}

func (s *site) put(files ...string) {
	for _, name := range files {
		temporary := filepath.Join(s.root, "next")
		if err := errors.Join(os.WriteFile(temporary, []byte(name), 0o644), os.Rename(temporary, filepath.Join(s.root, "in", name))); err != nil {
			s.t.Fatal(err)
		}
	}
}

// deploy deploys one port, and locations of the form "NAME FOLDER PROPERTIES". It returns the
// reported effects.
func (s *site) deploy(port, folder string, locations ...string) string {
	s.t.Helper()
	text := fmt.Sprintf("hosts: {h: {clustered: true}}\nsend_ports: {%s: {host: h, adapter: file, endpoint: {directory: %s/%s}}}\nreceive_locations:\n", port, s.root, folder)
	for _, l := range locations {
		is := strings.SplitN(l, " ", 3)
		text += fmt.Sprintf("  %s: {host: h, adapter: file, endpoint: {directory: %s/%s, stable_for: 0s, %s}, schedule: {every: 100ms}, to: [%s]}\n", is[0], s.root, is[1], is[2], port)
	}
	return strings.Join(answer(s.t, s.c, text, false).Effects, "\n")
}

func (s *site) ask(do func(context.Context, *api.Client) error) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), await.Limit)
	defer cancel()
	if err := s.c.CallAny(ctx, do); err != nil {
		s.t.Fatal(err)
	}
}

// await waits until a folder has exactly one file with each content.
func (s *site) await(folder string, want ...string) {
	s.t.Helper()
	slices.Sort(want)
	await.Success(s.t, await.Limit, func() error {
		var got []string
		for _, name := range testcluster.FinalNames(s.t, filepath.Join(s.root, folder)) {
			if content, err := os.ReadFile(filepath.Join(s.root, folder, name)); err == nil {
				got = append(got, string(content))
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			return fmt.Errorf("%s has %q, want %q", folder, got, want)
		}
		return nil
	})
}

func (s *site) awaitMessages(location, state string, want int) {
	s.t.Helper()
	await.Success(s.t, await.Limit, func() (missing error) {
		s.ask(func(ctx context.Context, n *api.Client) error {
			list, err := n.Messages(ctx, api.MessageFilter{Location: location, State: state})
			if err == nil && len(list.Messages) != want {
				missing = fmt.Errorf("%s has %d %s messages, want %d", location, len(list.Messages), state, want)
			}
			return err
		})
		return missing
	})
}

func (s *site) resumeAll() {
	s.ask(func(ctx context.Context, n *api.Client) error {
		_, err := n.ResumeMessages(ctx, api.MessageCommand{Filter: &api.MessageFilter{}})
		return err
	})
}

const (
	keepsFiles   = "after_delivery: keep"
	deletesFiles = "after_delivery: delete"
)

func TestItemsStayUntilARepointedPortHasThem(t *testing.T) {
	t.Parallel()
	for _, then := range []string{"real", "test"} { // the latter is a rollback
		t.Run(then, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, "a", "b")
			s.deploy("erp", "test", "orders in "+keepsFiles)
			s.awaitMessages("orders", "delivered", 2)
			if effects := s.deploy("erp", "real", "orders in "+deletesFiles); !strings.Contains(effects, "2 items were delivered under an earlier deployment") {
				t.Errorf("deploy reported %q", effects)
			}
			s.awaitMessages("orders", "suspended", 2)
			s.await("in", "a", "b")
			s.deploy("erp", then, "orders in "+deletesFiles)
			s.resumeAll()
			s.await("in")
			s.await("test", "a", "b")
			s.await(then, "a", "b")
		})
	}
}

func TestRenamedPortKeepsMessages(t *testing.T) {
	t.Parallel()
	s := newSite(t, "a")
	s.deploy("erp", "real", "orders in "+keepsFiles)
	s.awaitMessages("orders", "delivered", 1)
	folder, away := filepath.Join(s.root, "real"), filepath.Join(s.root, "away")
	if err := os.Rename(folder, away); err != nil {
		t.Fatal(err)
	}
	s.put("b")
	s.awaitMessages("orders", api.MessageInFlight, 1)
	s.deploy("sap", "real/", "orders in "+deletesFiles)
	if err := os.Rename(away, folder); err != nil {
		t.Fatal(err)
	}
	s.await("in")
	s.await("real", "a", "b")
}

func TestSplitAndMergedLocationsDoNotResend(t *testing.T) {
	t.Parallel()
	s := newSite(t, "a.csv", "b.xml", "sub/c.csv")
	s.deploy("erp", "real", "all in max_depth: 1, "+keepsFiles)
	s.awaitMessages("all", "delivered", 3)
	effects := s.deploy("erp", "real", "all in pattern: '*.csv', "+keepsFiles, "xml in pattern: '*.xml', "+keepsFiles, "sub in/sub "+keepsFiles)
	if !strings.Contains(effects, "location xml takes over the known items of all") {
		t.Errorf("deploy reported %q", effects)
	}
	s.put("d.xml", "sub/e.csv")
	s.awaitMessages("xml", "delivered", 2)
	s.awaitMessages("sub", "delivered", 2)
	s.deploy("erp", "real", "all in max_depth: 1, "+deletesFiles)
	s.await("in")
	s.await("in/sub")
	s.await("real", "a.csv", "b.xml", "sub/c.csv", "d.xml", "sub/e.csv")
}

func TestSplitLocationSendsToNewDestination(t *testing.T) {
	t.Parallel()
	s := newSite(t, "a.csv", "b.xml")
	s.deploy("erp", "test", "all in "+keepsFiles)
	s.awaitMessages("all", "delivered", 2)
	s.deploy("erp", "real", "all in pattern: '*.csv', "+keepsFiles, "xml in pattern: '*.xml', "+deletesFiles)
	s.await("real", "b.xml")
}

func TestLocationIsHeldWhenItemKeysChange(t *testing.T) {
	t.Parallel()
	s := newSite(t, "a")
	s.deploy("erp", "real", "orders in retake: never, "+keepsFiles)
	s.awaitMessages("orders", "delivered", 1)
	if effects := s.deploy("erp", "real", "orders in "+deletesFiles); !strings.Contains(effects, "location orders is held") {
		t.Errorf("deploy reported %q", effects)
	}
	ctx, cancel := context.WithTimeout(t.Context(), await.Limit)
	defer cancel()
	if _, err := s.c.WaitStatus(ctx, "the hold is reported", func(status *api.Status) bool {
		return strings.Contains(fmt.Sprint(status.Attention), "changed how its items are identified")
	}); err != nil {
		t.Fatal(err)
	}
	s.ask(func(ctx context.Context, n *api.Client) error {
		_, err := n.SetLocation(ctx, "orders", api.LocationAsDelivered)
		return err
	})
	s.awaitMessages("orders", "suspended", 1)
	s.await("in", "a") // a release never deletes
	s.ask(func(ctx context.Context, n *api.Client) error {
		_, err := n.DiscardMessages(ctx, api.MessageCommand{Filter: &api.MessageFilter{}})
		return err
	})
	s.await("in")
	s.put("b")
	s.await("real", "a", "b")
}
