package cluster

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const eraseDeployment = `
hosts: {intake: {clustered: true}}
receive_locations:
  orders:
    host: intake
    adapter: file
    endpoint: {directory: DIR/in, stable_for: 0s}
    schedule: {every: 100ms}
    track: content
    steps:
      - {step: extract, with: {format: json, properties: {customer: customer}}}
      - {step: split, with: {format: json, path: orders, ignore_elements: ["*"]}}
      - {step: extract, with: {format: json, properties: {buyer: buyer}}}
    to: [erp]
send_ports:
  erp:
    host: intake
    adapter: http
    endpoint: {url: "URL"}
    steps: [{step: transform, with: {program: '{mapped: .}'}}]
    retry: {attempts: 3, interval: 100ms}
    response_to: [answers]
  answers: {host: intake, adapter: file, endpoint: {directory: DIR/out, name: "{{fairlead.id}}"}}
`

// echoingServer quotes each order, in an error at first. It never accepts an order that is "stuck".
func echoingServer(t *testing.T) string {
	var seen sync.Map
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if _, again := seen.LoadOrStore(string(body), true); bytes.Contains(body, []byte("stuck")) {
			w.WriteHeader(http.StatusUnprocessableEntity)
		} else if !again {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprintf(w, "about %s", body)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// filesWith lists the files in the nodes' data directories that contain a text.
func filesWith(text string, nodes ...*cluster.Node) (paths []string) {
	for _, n := range nodes {
		_ = filepath.WalkDir(filepath.Join(n.Dir, "data"), func(path string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() || strings.Contains(path, "adapter-store") {
				return nil
			}
			if data, _ := os.ReadFile(path); bytes.Contains(data, []byte(text)) {
				paths = append(paths, path)
			}
			return nil
		})
	}
	return paths
}

func TestEraseOnEveryNode(t *testing.T) {
	t.Parallel()
	c, dir := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "http", "steps")), t.TempDir()
	for _, folder := range []string{"in", "out"} {
		if err := os.Mkdir(filepath.Join(dir, folder), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for name, content := range map[string]string{
		"a.json": `{"customer": "zebra", "orders": [{"buyer": "zulu", "n": 1}, {"buyer": "zulu", "n": 2}]}`,
		"b.json": `{"customer": "walrus", "orders": [{"buyer": "quokka"}, {"buyer": "ocelot"}]}`,
		"c.json": `{"customer": "marmot", "orders": [{"buyer": "stuck"}, {"buyer": "lemur"}]}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, "in", name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	c.MustDeploy(t, strings.NewReplacer("DIR", dir, "URL", echoingServer(t)).Replace(eraseDeployment), "intake")
	ownerName := c.AwaitOwner(t, "intake", "")
	at := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n.Name == ownerName })
	owner, holder, other := c.Nodes[at], c.Nodes[(at+1)%3], c.Nodes[(at+2)%3]
	cli := c.CLI(t, other)
	find := func(name, state string) (id string) {
		t.Helper()
		await.Success(t, time.Minute, func() error {
			list, err := client(t, other).Messages(t.Context(), api.MessageFilter{State: state, Where: fmt.Sprintf(`name == %q && !key.contains("#")`, name)})
			if err != nil || len(list.Messages) != 1 {
				return fmt.Errorf("want %s to be %s, got %+v, %v", name, state, list, err)
			}
			id = list.Messages[0].ID
			return nil
		})
		return id
	}
	zebra := find("a.json", api.MessageSettled)
	find("b.json", api.MessageSettled)
	find("c.json", api.MessageSuspended)
	awaitReplica := func() {
		t.Helper()
		await.Until(t, "the replica has caught up", func() bool {
			return bytes.Equal(stepsIn(filepath.Join(owner.Dir, "data", "history")), stepsIn(filepath.Join(holder.Dir, "data", "history-replicas", owner.Name)))
		})
	}
	awaitReplica()
	gone := func(when string, texts ...string) {
		t.Helper()
		for _, text := range texts {
			if paths := filesWith(text, c.Nodes...); len(paths) > 0 {
				t.Errorf("%s, %s is in %v", when, text, paths)
			}
		}
	}
	says := func(out string, texts ...string) {
		t.Helper()
		for _, text := range texts {
			if !strings.Contains(out, text) {
				t.Errorf("%q is missing from:\n%s", text, out)
			}
		}
	}
	deliveries := cli.Run("message", "export", "--require-complete")

	says(cli.Run("message", "erase", zebra, "--dry-run"), "1 message to erase, and 4 related", "backups")
	if len(filesWith("zebra", owner)) < 2 || len(filesWith("zulu", holder)) == 0 {
		t.Fatal("the preview has erased data, or the test cannot see it")
	}
	says(cli.Run("message", "erase", zebra, "--yes"), "5 messages", "Every node has confirmed")
	gone("after erasing an item", "zebra", "zulu")
	out, _ := cli.Try("message", "content", zebra)
	says(out, "was erased")
	out, err := cli.Try("message", "erase", "--search", "lemur", "--yes")
	says(out, "of 0 messages", "unfinished")
	if err == nil {
		t.Error("the erasure succeeds although the data remains")
	}
	says(cli.Run("message", "list", "--search", "lemur"), "c.json")

	// The node with the content is down, so the search finds the part in its replica.
	c.Stop(t, owner)
	c.AwaitOwner(t, "intake", owner.Name)
	await.Success(t, time.Minute, func() error {
		if out, err := cli.Try("message", "erase", "--search", "quokka", "--yes"); err == nil || !strings.Contains(out, "node "+owner.Name+" is down") {
			return fmt.Errorf("%v: %s", err, out)
		}
		return nil
	})
	if paths := filesWith("quokka", holder, other); len(paths) > 0 || len(filesWith("quokka", owner)) == 0 {
		t.Errorf("want the data only on the stopped node, got %v", paths)
	}
	c.Restart(t, owner)
	await.Until(t, "the returning node erases without a command", func() bool { return len(filesWith("quokka", owner)) == 0 })
	says(cli.AwaitSuccess("message", "erase", "--search", "quokka", "--yes"), "of 0 messages", "Every node has confirmed")
	says(cli.Run("message", "list", "--search", "ocelot"), "b.json")

	c.Restart(t, holder)
	c.Restart(t, owner)
	c.AwaitOwner(t, "intake", "")
	after := cli.AwaitSuccess("message", "export", "--require-complete")
	if after != deliveries {
		t.Errorf("the deliveries were\n%s\nand are now\n%s", deliveries, after)
	}
	gone("after restarts", "zebra", "zulu", "quokka")
	events := cli.Run("events", "-o", "json")
	says(events, `"content-erased"`, "erased the content and properties of 5 messages")
}
