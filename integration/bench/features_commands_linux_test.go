package bench

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// query is a command, or the path of an API list or console page.
type query struct {
	request string
	// want is text that the answer must have. With each, it must occur for every partner or message.
	want string
	each bool
}

var partnerQueries = []query{
	{"version", "fairlead", false},
	{"validate app.yaml", "ok", false},
	{"deploy --dry-run app.yaml", "to-", false},
	{"deploy --yes app.yaml", "to-", false},
	{"status", "attention", false},
	{"location list", "from-p", true},
	{"port list", "to-p", true},
	{"application show default", "partners", false},
	{"/v1/status", "from-p", true},
	{"/v1/locations", "from-p", true},
	{"/v1/ports", "to-p", true},
	{"/v1/hosts", "running", false},
	{"/v1/configuration", "partners", false},
	{"/v1/deployments", "version", false},
	{"/v1/events", "deploy", false},
	{"/v1/traffic", "locations", false},
	{"/metrics", "to-p", true},
	{"/", "</html>", false},
	{"/alerts", "</html>", false},
	{"/hosts", "</html>", false},
	{"/nodes", "node-a", false},
	{"/locations", "from-p", false},
	{"/locations/from-p0", "from-p0", false},
	{"/ports", "to-p", false},
	{"/ports/errors", "errors", false},
	{"/routes", "to-p", false},
	{"/deployments", "default", false},
	{"/events", "</html>", false},
	{"/workbench", "</html>", false},
}

var messageQueries = []query{
	{"message list --history --limit 10000", "order-", true},
	{"message list --history --csv", "order-", true},
	{"message list --search order-1.hl7", "order-1.hl7", false},
	{`message list --history --where name=="order-1.hl7"`, "order-1.hl7", false},
	{"message export", "order-", true},
	{"/v1/messages?history=true", "order-", false},
	{"/v1/journal", "order-", false},
	{"/v1/deliveries/export", "order-", true},
	{"/messages", "order-", false},
	{"/messages?history=1&text=order-1.hl7", "/messages/0", false},
}

func commandScenarios() []scenario {
	names := func(queries []query, suffix string) (rows []string) {
		for _, q := range queries {
			rows = append(rows, q.kind()+" "+q.request+", "+suffix)
		}
		return rows
	}
	return []scenario{
		{rows: names(partnerQueries, "partners"), large: 50, unit: "partners", start: startPartners},
		{rows: names(messageQueries, "messages"), large: 1000, unit: "messages", start: startHistory},
	}
}

func (q query) kind() string {
	switch {
	case strings.HasPrefix(q.request, "/v1/"), q.request == "/metrics":
		return "api"
	case strings.HasPrefix(q.request, "/"):
		return "page"
	}
	return "command"
}

// partnersDeployment routes by a property, so that every location can reach every port.
const partnersDeployment = `
tables: {partners: {rows: {%s}}}
receive_locations:
  from: {for_each: partners, adapter: file, endpoint: {directory: "%s/${row}"}, schedule: {every: 1h}}
send_ports:
  errors: {adapter: discard}
  to: {for_each: partners, adapter: discard, failed_to: errors}
routes:
  - {for_each: partners, when: 'context["file.name"].startsWith("${row:code}-")', to: ["to-${row}"]}
`

func startPartners(b *testing.B, rng *rand.Rand) func(n int) []usage {
	node := startFedNode(b, testcluster.OpenConsole, testcluster.Adapters(b, "file", "discard"))
	return func(n int) (used []usage) {
		node.MustDeploy(b, "send_ports: {errors: {adapter: discard}}")
		var rows strings.Builder
		for i := range n {
			fmt.Fprintf(&rows, "p%d: {code: %s%[1]d}, ", i, word(rng))
			mustSucceed(b, os.MkdirAll(filepath.Join(node.feed, fmt.Sprint("p", i)), 0o700))
		}
		mustSucceed(b, os.WriteFile(filepath.Join(node.Dir, "app.yaml"), fmt.Appendf(nil, partnersDeployment, &rows, node.feed), 0o600))
		for _, q := range partnerQueries {
			used = append(used, node.ask(q, n))
		}
		return used
	}
}

func startHistory(b *testing.B, rng *rand.Rand) func(n int) []usage {
	node := startFedNode(b, testcluster.OpenConsole, testcluster.Adapters(b, "file", "discard"))
	node.MustDeploy(b, fmt.Sprintf(sendDeployment, "discard", endpoint(""), node.feed, completeFiles), "h")
	return func(n int) (used []usage) {
		node.fill(rng, n-node.total, 1)
		node.deliver("feed", "send")
		node.CLI(b, node.Nodes[0]).AwaitOutput(fmt.Sprintf("order-%d.hl7", n), "message", "export")
		for _, q := range messageQueries {
			used = append(used, node.ask(q, n))
		}
		return used
	}
}

// ask returns the usage of the node and of the command, if there is one. It repeats a query that
// changes nothing and keeps the lowest, to leave out the node's background work.
func (n *fedNode) ask(q query, size int) usage {
	lowest := n.askOnce(q, size)
	for spent := lowest.cpu; spent < 100*time.Millisecond && !q.deploys(); {
		used := n.askOnce(q, size)
		spent += max(used.cpu, 20*time.Millisecond)
		lowest.cpu = min(lowest.cpu, used.cpu)
	}
	return lowest
}

func (q query) deploys() bool { return strings.HasPrefix(q.request, "deploy --yes") }

func (n *fedNode) askOnce(q query, size int) usage {
	var client usage
	var answer []byte
	used := n.usage(func() {
		if q.kind() != "command" {
			answer = n.get(q.request)
			return
		}
		client, answer = runMeasured(n.b, n.CLI(n.b, n.Nodes[0]).Command(strings.Fields(q.request)...))
		if q.deploys() {
			n.awaitLocations(size)
		}
	})
	if found := bytes.Count(answer, []byte(q.want)); found == 0 || q.each && found < size {
		n.b.Fatalf("%s: %q occurs %d times at size %d in:\n%.2000s", q.request, q.want, found, size, answer)
	}
	return usage{cpu: used.cpu + client.cpu, mib: used.mib + client.mib}
}

func (n *fedNode) get(path string) []byte {
	request, err := http.NewRequestWithContext(n.b.Context(), http.MethodGet, n.Nodes[0].Console()+path[1:], nil)
	mustSucceed(n.b, err)
	response, err := (&http.Client{Timeout: testcluster.Timeout}).Do(request)
	mustSucceed(n.b, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		n.b.Fatalf("GET %s: %s, error %v\n%.2000s", path, response.Status, err, body)
	}
	return body
}

func (n *fedNode) awaitLocations(want int) {
	n.await("all locations to start", func() bool {
		locations, err := n.client.Locations(n.b.Context())
		mustSucceed(n.b, err)
		return len(locations) == want && !slices.ContainsFunc(locations, func(l api.LocationStatus) bool { return l.State != "idle" })
	})
}
