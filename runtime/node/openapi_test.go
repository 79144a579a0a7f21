package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/openapitest"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// Every route must succeed once on a real node, and match the OpenAPI document.
func TestEveryRouteMatchesOpenAPI(t *testing.T) {
	t.Parallel()
	dir := withAdapter(t, "desk")
	install := func(n *Node) { n.cfg.File.Node.AdapterDirs = []string{dir} }
	nodes := startPrepared(t, func(n *Node) {
		install(n)
		n.cfg.File.Node.AdapterPush = true
		n.cfg.ReadApplication = func() ([]config.Part, []string, error) {
			return []config.Part{{Name: "app.yaml", Data: []byte(desks)}}, nil, nil
		}
	}, longLease, longLease)
	c := openapitest.NewClient(t, nodes[0].cfg.File.Listen.Socket)
	readAll(t, c, "") // an empty cluster is the most likely to return null lists

	source := strings.Replace(desks, "letters: {", "letters: {track: content, ", 1) + `counters: {file: {per: "{{filename}}"}}`
	c.Must("POST /v1/deployments", fmt.Sprintf(`{"source": %q}`, source))
	var suspended api.MessageList
	until(t, "both letters are suspended", func() bool {
		return json.Unmarshal(c.Must("GET /v1/messages?state=suspended", ""), &suspended) == nil && len(suspended.Messages) == 2
	})
	snapshot, err := nodes[0].ledger.Snapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	first, second := suspended.Messages[0].ID, suspended.Messages[1].ID
	c.Must("GET /v1/messages/"+first+"/content?part=0", "")
	c.Must("POST /v1/secrets/bank", `{"value": "canary"}`)
	c.Must("POST /v1/tokens/night", `{"role": "viewer"}`)
	pushed := newBuild(t, "tray", "")
	c.Must("POST /v1/adapter-versions/push?sha256="+pushed.sum, pushed.content)
	readAll(t, c, first)
	replaceLetter(t, c, nodes, first)
	runCommands(t, c, first, second)
	runSimpleCommands(c)
	if e := c.Send("POST /v1/deployments", `{"source": "hosts: 1"}`); e.Status != http.StatusUnprocessableEntity {
		t.Errorf("an invalid deployment: got %d %s, want 422", e.Status, e.Body)
	}

	// A restore puts the locations on hold, and makes the other node a stopped one.
	for _, release := range []string{"release", "release-as-new", "release-as-delivered"} {
		c.Socket = startPrepared(t, func(n *Node) {
			install(n)
			f := n.cfg.File
			if _, err := ledger.Restore(ledger.Restored{Node: f.Node.Name, DataDir: f.Node.DataDir, Address: f.Listen.Cluster, Snapshot: snapshot, At: time.Now()}); err != nil {
				t.Fatal(err)
			}
		}, longLease)[0].cfg.File.Listen.Socket
		c.Must("GET /v1/locations/letters/release-preview", "")
		c.Must("GET /v1/locations/letters/release-plan", "")
		c.Must("POST /v1/locations/letters/"+release, "{}")
	}
	c.Must("POST /v1/nodes/node-b/remove", "{}")

	c.Socket = startGuarded(t).file.Listen.Socket // these routes need TLS
	c.Must("POST /v1/join-tokens", `{"valid_for_ms": 60000}`)
	c.Must("POST /v1/credentials/rotate", "{}")

	for _, route := range c.Remaining() {
		if !isQueueRoute(route) {
			t.Errorf("%s never succeeded, so its response was not checked: add a request for it to runCommands in runtime/node/openapi_test.go", route)
		}
	}
}

// isQueueRoute reports whether a route needs the queue server program. integration/queues and
// integration/batches check those.
func isQueueRoute(route string) bool {
	return strings.Contains(route, " /v1/queues") || strings.Contains(route, "/batches")
}

// readAll sends a request to every GET route. Errors must match the document too.
func readAll(t *testing.T, c *openapitest.Client, messageID string) {
	t.Helper()
	names := strings.NewReplacer("/locations/{name}", "/locations/letters", "/ports/{name}", "/ports/out", "/hosts/{name}", "/hosts/intake",
		"/adapters/{name}", "/adapters/desk", "/nodes/{name}", "/nodes/node-a", "{version}", "newest")
	for route := range api.Rights() {
		if strings.Contains(route, "/readyz/") { // 503 depends on the node and the moment
			continue
		}
		if messageID != "" {
			route = strings.Replace(route, "{id}", messageID, 1)
		}
		if route = names.Replace(route); strings.HasPrefix(route, "GET ") && route != "GET /" && !strings.Contains(route, "{") && !isQueueRoute(route) {
			c.Send(route, "")
		}
	}
}

// runSimpleCommands sends the remaining commands for hosts, locations and ports with an empty body.
func runSimpleCommands(c *openapitest.Client) {
	names := strings.NewReplacer("/hosts/{name}", "/hosts/mail", "/locations/{name}", "/locations/letters", "/ports/{name}", "/ports/out")
	for _, route := range c.Remaining() {
		if isQueueRoute(route) || strings.Contains(route, "/locations/{name}/release") { // a release needs a held location
			continue
		}
		if request := names.Replace(route); request != route && strings.HasPrefix(route, "POST ") {
			c.Must(request, "{}")
		}
	}
}

// runCommands sends the requests that need a body, or must run in a certain order.
func runCommands(t *testing.T, c *openapitest.Client, first, second string) {
	t.Helper()
	webhook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(webhook.Close)
	for _, r := range []struct{ request, body string }{
		{"POST /v1/routes/test", `{"location": "letters", "context": {"desk.name": "a.txt"}}`},
		{"POST /v1/messages/resume", fmt.Sprintf(`{"ids": [%q]}`, first)},
		{"POST /v1/messages/discard", fmt.Sprintf(`{"ids": [%q]}`, second)},
		{"GET /v1/messages/" + second + "/test-case", ""},
		{"POST /v1/messages/resend-preview", `{"filter": {}}`},
		{"POST /v1/messages/erase-preview", `{"filter": {"state": "settled"}}`},
		{"POST /v1/messages/erase", `{"filter": {"state": "settled"}}`},
		{"POST /v1/messages/" + second + "/resend", `{"port": "out"}`},
		{"POST /v1/locations/letters/poll", "{}"},
		{"POST /v1/locations/letters/stop", "{}"},
		{"POST /v1/locations/letters/position", `{"position": "back"}`},
		{"POST /v1/locations/letters/start", "{}"},
		{"POST /v1/ports/out/stop", "{}"},
		{"POST /v1/alerts/mute", `{"kind": "port", "name": "out", "reason": "maintenance", "duration_ms": 3600000}`},
		{"GET /v1/alerts/mutes", ""},
		{"POST /v1/alerts/unmute", `{"kind": "port", "name": "out"}`},
		{"POST /v1/alerts/acknowledge", `{"kind": "port", "name": "out"}`},
		{"POST /v1/ports/out/start", "{}"},
		{"POST /v1/counters/file/set", `{"key": "a", "next": 7}`},
		{"GET /v1/counters/file", ""},
		{"POST /v1/counters/file/release", "{}"},
		{"POST /v1/counters/file/forget", `{"key": "a"}`},
		{"POST /v1/hosts/intake/drill", "{}"},
		{"POST /v1/hosts/mail/move?timeout=50s", "{}"},
		{"POST /v1/hosts/mail/resume", "{}"},
		{"POST /v1/hosts/mail/stop", "{}"},
		{"POST /v1/hosts/mail/start", "{}"},
		{"POST /v1/nodes/node-b/pause", "{}"},
		{"POST /v1/nodes/node-b/drain", "{}"},
		{"GET /readyz/hosts/intake", ""}, // the drain brings the host to this node
		{"GET /readyz/replicas", ""},
		{"POST /v1/nodes/node-b/resume", "{}"},
		{"POST /v1/drafts/edit", fmt.Sprintf(`{"source": %q, "changes": [{"path": ["hosts", "mail", "clustered"], "value": false}], "show": ["hosts", "mail"]}`, desks)},
		{"POST /v1/drafts/test", fmt.Sprintf(`{"source": %q, "port": "out"}`, desks)},
		{"POST /v1/workbench/open", `{"draft": {"application": "default"}}`},
		{"POST /v1/workbench/save", `{"draft": {"application": "default"}}`},
		{"POST /v1/workbench/run", `{"draft": {"application": "default"}, "case": {"location": "letters", "inputs": [{"name": "a"}]}, "save_as": "a"}`},
		{"POST /v1/deployments/1/restore", `{"dry_run": true}`},
		{"GET /v1/applications/default/deployments", ""},
		{"POST /v1/applications/default/remove", `{"dry_run": true}`},
		{"POST /v1/applications/billing/grants", `{"add": ["secret:bank"]}`},
		{"GET /v1/applications/billing/grants", ""},
		{"POST /v1/secret-key/rotate", "{}"},
		{"POST /v1/secret-export", `{"passphrase": "passphrase"}`},
		{"POST /v1/backup", `{"passphrase": "passphrase"}`},
		{"POST /v1/secrets/bank/remove", "{}"},
		{"POST /v1/tokens/night/remove", "{}"},
		{"POST /v1/cluster/settings", `{"profile": "local"}`},
		{"POST /v1/cluster/settings/values", fmt.Sprintf(`{"set": {"notify.url": %q}}`, webhook.URL)},
		{"POST /v1/cluster/upgrade/finish", "{}"},
		{"POST /v1/notify/test", "{}"},
		{"POST /v1/deployments", `{"source": "application: hr\nhosts: {h: {clustered: true}}\nnotify: {to: [hr@example.com]}"}`},
		{"POST /v1/applications/hr/notify/test", "{}"},
	} {
		c.Must(r.request, r.body)
	}
}
