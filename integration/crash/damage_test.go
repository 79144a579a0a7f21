//go:build linux

package crash

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// marker is in the deployment and in every message. A bit that flips there is one that matters.
const marker = "payments"

var damages = map[string]func(data []byte) []byte{
	"flipped": func(data []byte) []byte {
		if bytes.Contains(data, []byte(marker)) && !bytes.HasPrefix(data, []byte("\x7fELF")) {
			return bytes.ReplaceAll(data, []byte(marker), []byte("paymenus"))
		}
		data[len(data)/2] ^= 1
		return data
	},
	"truncated": func(data []byte) []byte { return data[:len(data)/2] },
	"emptied":   func([]byte) []byte { return nil },
}

// fileKinds are the files in a data directory, without the parts of their names that vary. The tests
// in integration/queues damage the queue server's files.
var fileKinds = []string{
	"adapter-store/*/fairlead-adapter-file", "settings.json", "history/*.steps", "history/content/*.part",
	"history/coverage.json", "history/default-days", "history-replicas/*/*.steps", "history-replicas/*/coverage.json",
	"identity", "journal/*.blocks", "journal/*.index", "profile", "raft/disk", "raft/last-used", "raft/log.db", "raft/name",
	"raft/snapshots/*/meta.json", "raft/snapshots/*/state.bin", "tls/ca.pem", "tls/gossip.key", "tls/node.pem", "traffic",
}

// A node with a damaged file either works as before, or says what is wrong while the others deliver.
func TestDamagedFileOnOneNodeIsRepairedOrReported(t *testing.T) {
	t.Parallel()
	for name, damage := range damages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newDamagedCluster(t)
			c.checkKindsAreComplete()
			for _, kind := range fileKinds {
				t.Log(kind, ":", c.suffer(kind, damage))
			}
		})
	}
}

// damagedCluster has three nodes, of which the last is damaged again and again.
type damagedCluster struct {
	*testcluster.Cluster
	t       *testing.T
	sick    *cluster.Node
	in, out string
	sent    int
}

func newDamagedCluster(t *testing.T) *damagedCluster {
	c := &damagedCluster{t: t}
	c.Cluster = testcluster.Start(t, 3, testcluster.Joined, testcluster.Adapters(t, "file"), func(cfg *cluster.Config) {
		cfg.Wrap = func(_ int, command []string) []string {
			return append([]string{"env", "FAIRLEAD_NODE__ADAPTER_PUSH=true"}, command...)
		}
	})
	c.sick, c.in, c.out = c.Nodes[2], filepath.Join(t.TempDir(), marker), t.TempDir()
	check(c.t, os.Mkdir(c.in, 0o700))
	cli := c.CLI(t, c.Nodes[0])
	check(c.t, c.CallAny(t.Context(), func(ctx context.Context, client *api.Client) error { return client.SetSecret(ctx, "out", c.out) }))
	cli.Run("cluster", "set", "history.max_age=2400h")
	// The added bytes make it another program than the installed one.
	program, err := os.ReadFile(filepath.Join(testcluster.Current(t).Adapters, "fairlead-adapter-file"))
	check(c.t, err)
	program = append(program, "pushed"...)
	check(c.t, os.WriteFile(filepath.Join(c.Dir, "fairlead-adapter-file"), program, 0o700))
	cli.AwaitSuccess("adapter", "push", "fairlead-adapter-file")
	c.MustDeploy(t, fmt.Sprintf(`
adapters: {file: {sha256: [%x]}}
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: file, track: content, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 200ms}, to: [out]}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: "${secret:out}"}}
`, sha256.Sum256(program), c.in), "h")
	for _, n := range c.Nodes {
		c.deliverOn(n)
	}
	check(c.t, os.WriteFile(filepath.Join(c.Dir, "passphrase"), []byte("only for this test"), 0o600))
	c.CLI(t, c.sick).Run("backup", "backup.age", "--passphrase-file", "passphrase") // takes a snapshot
	return c
}

func (c *damagedCluster) data() string { return filepath.Join(c.sick.Dir, "data") }

// checkKindsAreComplete fails for a file with content that fileKinds lacks.
func (c *damagedCluster) checkKindsAreComplete() {
	c.Stop(c.t, c.sick)
	check(c.t, fs.WalkDir(os.DirFS(c.data()), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		info, err := entry.Info()
		listed := slices.ContainsFunc(fileKinds, func(kind string) bool { ok, _ := filepath.Match(kind, path); return ok })
		if err == nil && info.Size() > 0 && !listed {
			c.t.Errorf("add %s to fileKinds", path)
		}
		return err
	}))
	c.Restart(c.t, c.sick)
}

// suffer damages the files of one kind while the node is stopped, and describes the outcome.
func (c *damagedCluster) suffer(kind string, damage func([]byte) []byte) string {
	c.Stop(c.t, c.sick)
	intact := map[string][]byte{}
	paths, _ := filepath.Glob(filepath.Join(c.data(), kind))
	for _, path := range paths {
		data, err := os.ReadFile(path)
		check(c.t, err)
		if len(data) > 0 {
			intact[path] = data
			check(c.t, os.WriteFile(path, damage(slices.Clone(data)), 0o600))
		}
	}
	if len(intact) == 0 {
		c.t.Errorf("the node has no file %s", kind)
	}
	complaint := c.startSick(kind)
	if complaint == "" {
		c.deliverOn(c.sick)
		c.checkHistory(kind)
		c.checkJournal(kind)
		return "works"
	}
	c.alertOf(c.Nodes[0], func(a api.Attention) bool { return a.Name == c.sick.Name && a.Severity != "info" })
	c.deliverOn(c.Nodes[0])
	if err := c.sick.Kill(); err != nil && c.sick.PID() != 0 { // it may have exited by itself
		c.t.Fatal(err)
	}
	for path, data := range intact {
		check(c.t, os.WriteFile(path, data, 0o600))
	}
	c.Restart(c.t, c.sick)
	return complaint
}

// startSick returns "" once the node is ready, or else what it says about its problem.
func (c *damagedCluster) startSick(kind string) (complaint string) {
	before := len(c.log())
	check(c.t, c.sick.Start())
	top, _, _ := strings.Cut(kind, "/")
	names := regexp.MustCompile(`(?m)^(fairlead:|/).*(` + regexp.QuoteMeta(filepath.Join(c.data(), top)) + `|gossip_key|tls\.).*`)
	decided := await.Every(c.t.Context(), 100*time.Millisecond, await.Limit, func() bool {
		err := testcluster.Call(c.t.Context(), c.sick, func(ctx context.Context, client *api.Client) error { return client.Ready(ctx) })
		complaint = names.FindString(c.log()[before:])
		return err == nil || complaint != ""
	})
	if !decided { // damaged credentials can still parse
		return c.alertOf(c.sick, func(a api.Attention) bool { return a.Severity == "critical" })
	}
	return complaint
}

// alertOf waits until a node shows a matching alert, and returns its text.
func (c *damagedCluster) alertOf(n *cluster.Node, matches func(api.Attention) bool) (text string) {
	await.Success(c.t, await.Limit, func() error {
		s, err := n.Status(c.t.Context())
		if err != nil {
			return err
		}
		i := slices.IndexFunc(s.Attention, matches)
		if i < 0 {
			return fmt.Errorf("%s has only the alerts %v", n.Name, s.Attention)
		}
		text = s.Attention[i].Text
		return nil
	})
	return text
}

func (c *damagedCluster) log() string {
	data, err := os.ReadFile(c.sick.LogFile())
	check(c.t, err)
	return string(data)
}

// deliverOn has a node deliver one more message, and checks that each message so far has arrived once.
func (c *damagedCluster) deliverOn(n *cluster.Node) {
	await.Success(c.t, await.Limit, func() error {
		_, err := c.Move(c.t.Context(), "h", n.Name)
		if s, _ := c.Status(c.t.Context()); s != nil && cluster.Running("h")(s) && cluster.Owner(s, "h") == n.Name {
			return nil
		}
		return fmt.Errorf("the host does not run on %s; the move returned %v", n.Name, err)
	})
	check(c.t, testcluster.PutFile(filepath.Join(c.in, fmt.Sprint(c.sent)), fmt.Append(nil, marker, c.sent), 0o600))
	c.sent++
	testcluster.AwaitEmpty(c.t, c.in, await.Limit)
	arrived := map[string]bool{}
	names := testcluster.FinalNames(c.t, c.out)
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join(c.out, name))
		check(c.t, err)
		arrived[string(data)] = true
	}
	if len(names) != c.sent || len(arrived) != c.sent {
		c.t.Fatalf("%d messages arrived as %d files: %q", c.sent, len(names), slices.Sorted(maps.Keys(arrived)))
	}
}

// checkHistory requires that the damaged node gives true answers, or none.
func (c *damagedCluster) checkHistory(kind string) {
	cli := c.CLI(c.t, c.sick)
	await.Success(c.t, await.Limit, func() error {
		out, err := cli.Try("message", "export", "--require-complete")
		if rows := strings.Count(out, ",delivered,"); err == nil && rows != c.sent {
			return fmt.Errorf("after damage to %s, a complete export has %d of %d deliveries", kind, rows, c.sent)
		}
		return nil
	})
	if !strings.HasPrefix(kind, "history/content") {
		return
	}
	for _, id := range testcluster.FinalNames(c.t, c.out) {
		want, err := os.ReadFile(filepath.Join(c.out, id))
		check(c.t, err)
		if got, err := cli.Command("message", "content", id).Output(); err == nil && !bytes.Equal(got, want) {
			c.t.Errorf("the stored content of %s is %q, want %q or an error", id, got, want)
		}
	}
}

// checkJournal requires that the other nodes repair a damaged journal.
func (c *damagedCluster) checkJournal(kind string) {
	if !strings.HasPrefix(kind, "journal/") {
		return
	}
	await.Success(c.t, await.Limit, func() error {
		out, err := c.CLI(c.t, c.sick).Try("message", "export", "--require-complete")
		if rows := strings.Count(out, ",delivered,"); err != nil || rows != c.sent {
			return fmt.Errorf("after damage to %s, the export has %d of %d deliveries: %v", kind, rows, c.sent, err)
		}
		return nil
	})
	c.alertOf(c.Nodes[0], func(a api.Attention) bool { return a.Name == c.sick.Name && a.Type == "journal-damaged" })
}

// Kept content has no second copy, so damage to it must raise an alert and send nothing.
func TestDamagedKeptContentIsReported(t *testing.T) {
	t.Parallel()
	for name, damage := range damages {
		for _, file := range []string{"head", "part-0"} {
			t.Run(name+"/"+file, func(t *testing.T) {
				t.Parallel()
				damageKeptContent(t, file, damage)
			})
		}
	}
}

func damageKeptContent(t *testing.T, file string, damage func([]byte) []byte) {
	c := &damagedCluster{t: t, Cluster: testcluster.Start(t, 1, testcluster.Adapters(t, "file", "ftp"))}
	c.sick, c.out = c.Nodes[0], filepath.Join(t.TempDir(), "out")
	w := &world{root: t.TempDir()}
	w.serveFTP(t, ftpd.Config{Root: w.root, Log: func(e ftpd.Event) {
		if e.Command == "RETR" { // the server gives each file once
			os.Remove(filepath.Join(w.root, "item"))
		}
	}})
	check(c.t, os.WriteFile(filepath.Join(w.root, "item"), []byte(marker), 0o600))
	c.MustDeploy(t, plan("ftp", w.ftpEndpoint("")+", stable_for: 0s}", polled("ftp"), "file", fmt.Sprintf("{directory: %q}", c.out), ""))
	var paths []string
	await.Until(t, "the node has stored the item", func() bool {
		paths, _ = filepath.Glob(filepath.Join(c.data(), "kept", "*", "known"))
		return len(paths) == 1
	})
	c.Stop(t, c.sick)
	paths, _ = filepath.Glob(filepath.Join(filepath.Dir(paths[0]), file))
	if len(paths) != 1 {
		t.Fatalf("got the files %q, want one", paths)
	}
	data, err := os.ReadFile(paths[0])
	check(c.t, err)
	check(c.t, os.WriteFile(paths[0], damage(data), 0o600))
	check(c.t, os.Mkdir(c.out, 0o700))
	c.Restart(t, c.sick)
	t.Log(c.alertOf(c.sick, func(a api.Attention) bool { return a.Type == "messages-suspended" }))
	if sent := testcluster.FinalNames(t, c.out); len(sent) > 0 {
		t.Errorf("damaged content was sent as %q", sent)
	}
}
