package upgrade

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// storedChecks follow testdata/stored/README.md. Each applies to a release and all later ones.
var storedChecks = []struct {
	since released.Release
	check func(storedNode, *testing.T)
}{
	{released.First, storedNode.wantUnfinishedFiles},
	{released.Second, storedNode.wantQueueAndSecret},
	{released.Second, storedNode.wantTokenAndContent},
	{released.Third, storedNode.wantPartsAndCursor},
	{released.Fourth, storedNode.wantBatchAndLimitedToken},
	{released.Fifth, storedNode.wantResponseAndCounter},
	{released.Sixth, storedNode.wantCallNotRepeated},
	{released.Seventh, storedNode.wantReceipts},
	{released.Eighth, storedNode.wantEvents},
	{released.Eighth, storedNode.wantErasure},
	{released.First, storedNode.wantKeptFilesNotSentAgain},
	{released.Second, storedNode.wantBackupRestored},
}

// The current version opens the data that each release once wrote. No release is built.
func TestStoredDataOfEveryReleaseOpensIntact(t *testing.T) {
	t.Parallel()
	for i, r := range released.All {
		t.Run(r.Version, func(t *testing.T) {
			t.Parallel()
			if !isolated(t) {
				return
			}
			n := startStoredNode(t, r)
			for _, c := range storedChecks {
				if len(released.All)-len(since(c.since)) <= i {
					c.check(n, t)
				}
			}
		})
	}
}

// isolated runs the calling test again in new namespaces, because the stored data has fixed paths
// and ports. It reports whether the caller is that run.
func isolated(t *testing.T) bool {
	t.Helper()
	const inside = "FAIRLEAD_TEST_ISOLATED"
	if os.Getenv(inside) != "" {
		return true
	}
	unshare := []string{"--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", `ip link set lo up && "$@"`, "sh"}
	if testing.Short() || exec.Command("unshare", append(unshare, "true")...).Run() != nil {
		t.Skip("needs the built programs, root, and a machine that permits namespaces")
	}
	test := strings.ReplaceAll("^"+regexp.QuoteMeta(t.Name())+"$", "/", "$/^")
	cmd := exec.CommandContext(t.Context(), "unshare", append(unshare, os.Args[0], "-test.run="+test)...)
	cmd.Env = append(os.Environ(), inside+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n| %s", err, strings.ReplaceAll(string(out), "\n", "\n| "))
	}
	return false
}

// The archives contain these paths and addresses.
const (
	storedDir     = "/tmp/fairlead-released"
	storedAddress = "unix:" + storedDir + "/s.sock"
	storedHTTP    = "127.0.0.1:29748"
)

// storedNode runs the current version on a release's data.
type storedNode struct {
	*testcluster.Machine
	client *api.Client
	// copies has the files that the release delivered from the location kept.
	copies map[string]os.FileInfo
}

func startStoredNode(t *testing.T, r released.Release) storedNode {
	t.Helper()
	n := storedNode{Machine: testcluster.NewMachine(t), copies: map[string]os.FileInfo{}}
	released.Run(t, "", "tar", "-xpzf", "testdata/stored/"+r.Version+".tar.gz", "--strip-components=1", "-C", n.Dir)
	must(t, os.MkdirAll(storedDir, 0o755))
	must(t, syscall.Mount(n.Dir, storedDir, "", syscall.MS_BIND, ""))
	for _, name := range files(t, n.path("out")) {
		n.copies[name] = holdFile(t, n.path("out", name))
	}
	// Without a name in its file, the node must find the one that its ledger knows.
	unnamed := regexp.MustCompile(`name: node-a,?`).ReplaceAllString(n.read(t, "node.yaml"), "")
	if strings.Contains(unnamed, "node-a") {
		t.Fatalf("the node file still has the name:\n%s", unnamed)
	}
	must(t, os.WriteFile(n.path("node.yaml"), []byte(unnamed), 0o600))
	n.Env = []string{
		"FAIRLEAD_ADDRESS=" + storedAddress,
		"FAIRLEAD_NODE__ADAPTER_DIRS=" + testcluster.AdapterDir(t, "file", "queue", "steps", "sql", "http", "fairlead-batch"),
		"FAIRLEAD_HISTORY__MAX_AGE=36500d", // the archives get older every day
		"FAIRLEAD_JOURNAL__MAX_AGE=36500d",
		"FAIRLEAD_PASSPHRASE=released-data",
	}
	var err error
	n.client, err = api.Dial(storedAddress)
	must(t, err)
	t.Cleanup(func() { n.client.Close() })
	n.Start()
	return n
}

func (n storedNode) path(names ...string) string {
	return filepath.Join(n.Dir, filepath.Join(names...))
}

func (n storedNode) read(t *testing.T, names ...string) string {
	t.Helper()
	data, err := os.ReadFile(n.path(names...))
	must(t, err)
	return string(data)
}

// contents returns the sorted contents of the files in a directory.
func (n storedNode) contents(t *testing.T, dir string) (all []string) {
	t.Helper()
	for _, name := range files(t, n.path(dir)) {
		all = append(all, n.read(t, dir, name))
	}
	slices.Sort(all)
	return all
}

// wantContents waits until a directory has enough files, which must then be the wanted ones.
func (n storedNode) wantContents(t *testing.T, dir string, want ...string) {
	t.Helper()
	var got []string
	await.Success(t, testcluster.Timeout, func() error {
		if got = n.contents(t, dir); len(got) < len(want) {
			return fmt.Errorf("%s has %q, want %q", dir, got, want)
		}
		return nil
	})
	if !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("%s has %q, want %q", dir, got, want)
	}
}

// eventually repeats an API call until it succeeds.
func eventually(t *testing.T, call func(context.Context) error) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), await.Limit)
		defer cancel()
		return call(ctx)
	})
}

// awaitMessages returns the messages that match a filter, once there are as many as wanted.
func (n storedNode) awaitMessages(t *testing.T, filter api.MessageFilter, want int) (messages []api.Message) {
	t.Helper()
	eventually(t, func(ctx context.Context) error {
		list, err := n.client.Messages(ctx, filter)
		if err != nil {
			return err
		}
		if messages = list.Messages; len(messages) != want {
			return fmt.Errorf("got %d messages for %+v, want %d", len(messages), filter, want)
		}
		return nil
	})
	return messages
}

func (n storedNode) wantUnfinishedFiles(t *testing.T) {
	suspended, inFlight, waiting := n.contents(t, "in-clash"), n.contents(t, "in-broken"), n.contents(t, "in-stopped")
	n.awaitMessages(t, api.MessageFilter{Location: "clash", State: api.MessageSuspended}, 2)
	for _, name := range files(t, n.path("taken")) {
		must(t, os.Remove(n.path("taken", name)))
	}
	eventually(t, func(ctx context.Context) error {
		_, err := n.client.ResumeMessages(ctx, api.MessageCommand{Filter: &api.MessageFilter{Location: "clash"}})
		return err
	})
	n.wantContents(t, "taken", suspended...)

	must(t, os.Mkdir(n.path("missing"), 0o700))
	n.wantContents(t, "missing", inFlight...)

	kept := n.contents(t, "in-keep")
	n.wantContents(t, "out", kept...) // and nothing from the stopped location
	n.AwaitOutput("stopped by", "location", "show", "stopped")
	n.AwaitSuccess("location", "start", "stopped")
	n.wantContents(t, "out", append(kept, waiting...)...)
}

// wantKeptFilesNotSentAgain adds a file, whose arrival proves that the location has seen the others.
func (n storedNode) wantKeptFilesNotSentAgain(t *testing.T) {
	item, before := order(21), n.contents(t, "out")
	must(t, put(n.path("in-keep"), item))
	n.wantContents(t, "out", append(before, string(item.Content))...)
	eventually(t, func(ctx context.Context) error {
		l, err := n.client.Location(ctx, "kept")
		if err == nil && l.InFlight+l.InDoubt+l.Settling+l.Suspended > 0 {
			err = fmt.Errorf("the location is not idle: %+v", l)
		}
		return err
	})
	if len(n.copies) != 20 {
		t.Errorf("the archive has the copies %v, want 20", slices.Sorted(maps.Keys(n.copies)))
	}
	for name, copied := range n.copies {
		if !isPublished(t, n.path("out"), copied) {
			t.Errorf("%s was sent again", name)
		}
	}
}

func (n storedNode) wantQueueAndSecret(t *testing.T) {
	n.AwaitSuccess("location", "start", "from-queue")
	n.wantContents(t, "from-queue", "queued 1\n", "queued 2\n", "queued 3\n", "queued 4\n", "queued 5\n")
	must(t, put(n.path("in-secret"), order(1)))
	n.wantContents(t, "by-secret", string(order(1).Content))
}

func (n storedNode) wantTokenAndContent(t *testing.T) {
	n.wantTokenAccepted(t)
	var contents []string
	for _, m := range n.awaitMessages(t, api.MessageFilter{Location: "kept", History: true}, 20) {
		if m.Outcome != apitypes.OutcomeDelivered || len(m.Ports[0].Receipts) == 0 {
			t.Errorf("a stored message has the outcome %q at %+v", m.Outcome, m.Ports)
		}
		eventually(t, func(ctx context.Context) error {
			content, err := n.client.Content(ctx, m.ID, 0)
			if err != nil {
				return err
			}
			defer content.Body.Close()
			data, err := io.ReadAll(content.Body)
			must(t, err)
			contents = append(contents, string(data))
			return nil
		})
	}
	slices.Sort(contents)
	if want := n.contents(t, "in-keep"); !slices.Equal(contents, want) {
		t.Errorf("tracked content: got %q, want %q", contents, want)
	}
}

func (n storedNode) wantTokenAccepted(t *testing.T) {
	token := strings.TrimSpace(n.read(t, "token"))
	awaitStatusCodeAt(t, storedHTTP, token, "/v1/version", http.StatusOK)
	awaitStatusCodeAt(t, storedHTTP, token+"x", "/v1/version", http.StatusUnauthorized)
}

func (n storedNode) wantPartsAndCursor(t *testing.T) {
	delivered := []string{`{"id":1}`, `{"id":2}`, `{"id":3}`, "one", "id,n\na,1\n", "id,n\nc,4\n"}
	n.awaitMessages(t, api.MessageFilter{Location: "split", State: api.MessageSuspended}, 1)
	db, err := sql.Open("sqlite3", "file:"+n.path("rows.db")+"?_pragma=busy_timeout(60000)")
	must(t, err)
	defer db.Close()
	_, err = db.ExecContext(t.Context(), "INSERT INTO t (id) VALUES (4)")
	must(t, err)
	n.wantContents(t, "by-id", append(delivered, `{"id":4}`)...)
}

func (n storedNode) wantBatchAndLimitedToken(t *testing.T) {
	await.Until(t, "the batch arrives, which is past its max_age", func() bool { return len(files(t, n.path("billing-out"))) > 0 })
	if batches := n.contents(t, "billing-out"); len(batches) != 1 || strings.Count(batches[0], "\n") != 3 {
		t.Errorf("got the batches %q, want one with three lines", batches)
	}
	token := strings.TrimSpace(n.read(t, "billing-token"))
	awaitStatusCodeAt(t, storedHTTP, token, "/v1/applications/billing/deployments", http.StatusOK)
	awaitStatusCodeAt(t, storedHTTP, token, "/v1/applications/default/deployments", http.StatusForbidden)
}

func (n storedNode) wantResponseAndCounter(t *testing.T) {
	first, second := `{"order":1,"found":[{"n":7}]}`+"\n", `{"order":2,"found":[{"n":7}]}`+"\n"
	n.wantContents(t, "edi-out", first)
	n.AwaitSuccess("port", "start", "edi.partner")
	n.wantContents(t, "edi-out", first, second)
	if got := n.read(t, "edi-out", "002.json"); got != second {
		t.Errorf("the counter's next number went to %q, want %q", got, second)
	}
}

// wantCallNotRepeated relies on the call's statement, which would return another ID.
func (n storedNode) wantCallNotRepeated(t *testing.T) {
	first, second := `{"order":1,"booked":[{"id":4}]}`+"\n", `{"order":2,"booked":[{"id":5}]}`+"\n"
	n.wantContents(t, "calls-out", first)
	n.AwaitSuccess("port", "start", "calls.confirm")
	n.wantContents(t, "calls-out", first, second)
	await.Until(t, "the order leaves its source", func() bool { return !slices.Contains(files(t, n.path("calls-in")), "2.json") })
}

func (n storedNode) wantReceipts(t *testing.T) {
	n.wantExport(t, "receipts.csv", 20, "message", "export", "--location", "kept")
}

func (n storedNode) wantEvents(t *testing.T) {
	n.wantExport(t, "events.csv", 5, "events", "--since", "2027-01-01", "--kind", "deployed", "--csv")
}

// wantExport compares a command's output with the release's own. Later versions may add columns at the end.
func (n storedNode) wantExport(t *testing.T, file string, rows int, command ...string) {
	want, err := csv.NewReader(strings.NewReader(n.read(t, file))).ReadAll()
	must(t, err)
	output, err := n.Command(command...).Output()
	must(t, err)
	got, err := csv.NewReader(bytes.NewReader(output)).ReadAll()
	must(t, err)
	if len(got) != rows+1 || len(want) != rows+1 {
		t.Fatalf("%s: got %d rows, and the release %d, want a heading and %d rows", file, len(got), len(want), rows)
	}
	for i, row := range want {
		if !slices.Equal(got[i][:len(row)], row) {
			t.Errorf("%s, row %d: got %q, want %q", file, i, got[i], row)
		}
	}
}

func (n storedNode) wantErasure(t *testing.T) {
	for _, m := range n.awaitMessages(t, api.MessageFilter{Application: "hub", History: true}, 2) {
		if m.Location == "hub.from-globex" {
			n.AwaitOutput(`"amount"`, "message", "content", m.ID)
		} else if output, err := n.Try("message", "content", m.ID); err == nil || !strings.Contains(output, "was erased") {
			t.Errorf("the content of the erased message: got %q, %v, want a refusal", output, err)
		}
	}
}

func (n storedNode) wantBackupRestored(t *testing.T) {
	n.Stop()
	must(t, os.RemoveAll(n.path("data")))
	if text, err := n.Try("restore", "backup.age", "--verify-only"); !strings.Contains(text, "can be restored") {
		t.Errorf("the backup does not verify: %s, %v", text, err)
	}
	n.Run("restore", "backup.age", "-c", "node.yaml")
	n.Start()
	n.wantTokenAccepted(t)
	n.AwaitOutput("folder", "secret", "list")
}
