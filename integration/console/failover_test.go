package console

import (
	"flag"
	"fmt"
	"io"
	"maps"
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
	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

var partnerCount = flag.Int("partners", 30, "number of partners in TestConsoleAcrossAFailover")

// markup is a partner's name. No page may turn it into an element.
const markup = `<img id=injected src=x>Acme & Co`

const hubApplication = `base_directory: %s
hosts:
  edi: {clustered: true}
  mail: {clustered: true}
  reports: {clustered: true}
tables:
  regions:
    rows: {north: {prefix: N}, south: {prefix: S}}
  partners:
    defaults: {title: %q}
    rows:
%sreceive_locations:
  from:
    for_each: partners
    host: edi
    description: ${row:title}
    adapter: file
    track: content
    endpoint: {directory: "in/${row}", stable_for: 0s}
    schedule: {every: 5s}
    to: ["to-${row}", erp]
  letters: {host: mail, adapter: file, endpoint: {directory: letters}}
routes:
  - {for_each: regions, when: 'location == "letters" && context["file.name"].startsWith("${row:prefix}")', to: [archive]}
send_ports:
  to:
    for_each: partners
    host: edi
    description: ${row:title}
    adapter: file
    endpoint: {directory: "out/${row}", create_directories: true}
  erp: {host: edi, adapter: http, endpoint: {url: %q}, retry: {attempts: 1}}
  archive: {host: mail, adapter: file, endpoint: {directory: archive, create_directories: true}}
`

// hub is a cluster whose partners send orders to one ERP system.
type hub struct {
	*testcluster.Cluster

	t *testing.T
	// watcher shows the console, and survives every fault.
	watcher *cluster.Node

	mu       sync.Mutex
	closed   bool
	accepted map[string]int
}

// ServeHTTP plays the ERP system.
func (h *hub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	order, _ := io.ReadAll(r.Body)
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed || string(order) == "typo" {
		http.Error(w, "the books are closed for "+markup, http.StatusUnprocessableEntity)
		return
	}
	h.accepted[string(order)]++
}

func (h *hub) setClosed(closed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = closed
}

func (h *hub) awaitAccepted(want map[string]int) {
	h.t.Helper()
	await.Success(h.t, testcluster.Timeout, func() error {
		h.mu.Lock()
		defer h.mu.Unlock()
		if !maps.Equal(h.accepted, want) {
			return fmt.Errorf("the ERP system has %v, want %v", h.accepted, want)
		}
		return nil
	})
}

// drop gives a partner's location an order, whose content is its name.
func (h *hub) drop(partner int, name string) {
	staged := filepath.Join(h.Dir, name)
	must(h.t, os.WriteFile(staged, []byte(name), 0o600))
	must(h.t, os.Rename(staged, filepath.Join(h.Dir, "in", fmt.Sprintf("p%03d", partner), name)))
}

func (h *hub) url(path string) string { return strings.TrimSuffix(h.watcher.Console(), "/") + path }

func startHub(t *testing.T) *hub {
	h := &hub{t: t, accepted: map[string]int{}}
	h.Cluster = testcluster.Start(t, 3, testcluster.Adapters(t, "file", "http"))
	erp := httptest.NewServer(h)
	t.Cleanup(erp.Close)
	var rows strings.Builder
	for i := range *partnerCount {
		fmt.Fprintf(&rows, "      p%03d: {}\n", i)
		must(t, os.MkdirAll(filepath.Join(h.Dir, "in", fmt.Sprintf("p%03d", i)), 0o755))
	}
	must(t, os.Mkdir(filepath.Join(h.Dir, "letters"), 0o755))
	h.MustDeploy(t, fmt.Sprintf(hubApplication, h.Dir, markup, rows.String(), erp.URL), "edi", "mail", "reports")
	owner := h.AwaitOwner(t, "edi", "")
	h.watcher = h.Nodes[slices.IndexFunc(h.Nodes, func(n *cluster.Node) bool { return n.Name != owner })]
	return h
}

func TestConsoleAcrossAFailover(t *testing.T) {
	u := user{chromium.Start(t), t}
	h := startHub(t)
	u.signInAt(h.url(""), tokenIn.FindString(h.CLI(t, h.watcher).Run("token", "create", "anna", "--role", "admin")))
	want := map[string]int{"early": 1}
	h.drop(0, "early")
	h.awaitAccepted(want)
	h.setClosed(true)
	for i := range 12 {
		name := fmt.Sprint("order-", i)
		h.drop(i, name)
		want[name] = 1
	}
	h.drop(12, "typo")
	h.CLI(t, h.watcher).AwaitOutput("13 locations", "message", "causes")
	keepsMarkupAsText(u, h)

	failed := failsOverAsAnnounced(u, h)
	h.setClosed(false)
	u.Open(h.url("/messages?state=suspended"))
	u.click("Resume 13")
	h.awaitAccepted(want)

	correctsTheTypo(u, h)
	want["fixed"] = 1
	h.awaitAccepted(want)

	h.Restart(t, failed) // it has the only copy of the early order
	u.Open(h.url("/messages?text=early"))
	u.click("early")
	u.fill("#resend-port", "erp")
	u.click("Resend")
	want["early"] = 2
	h.awaitAccepted(want)

	showsALostQuorum(u, h)
	h.awaitAccepted(want)
}

func keepsMarkupAsText(u user, h *hub) {
	for _, path := range []string{"/locations/from-p000", "/ports/to-p000", "/messages?state=suspended", "/alerts", "/tables/partners?row=p000", "/"} {
		u.Open(h.url(path))
		u.sees(markup)
		if u.Run(`document.querySelector("#injected") === null`) != true {
			u.t.Errorf("%s turns a partner's name into an element", path)
		}
	}
	u.Open(h.url("/messages?state=suspended"))
	u.sees("13 suspended messages")
	u.inspect("causes")
	u.Open(h.url("/tables"))
	u.inspect("tables")
	u.click("regions")
	u.sees("It generates 2 routes.")
	u.inspect("table-without-endpoints")
}

// failsOverAsAnnounced kills the owner of edi, and returns it.
func failsOverAsAnnounced(u user, h *hub) *cluster.Node {
	cli := h.CLI(u.t, h.watcher)
	owner := h.Node(h.AwaitOwner(u.t, "edi", ""))
	for _, host := range []string{"mail", "reports"} {
		if h.AwaitOwner(u.t, host, "") != owner.Name {
			cli.Run("host", "move", host, owner.Name)
		}
	}
	before := h.AwaitStatus(u.t, "every host has a standby", func(s *api.Status) bool {
		return !slices.ContainsFunc(s.Hosts, func(host api.HostStatus) bool { return host.Standby == "" })
	})
	u.Open(h.url("/nodes"))
	u.inspect("nodes")
	must(u.t, owner.Kill())
	for _, host := range before.Hosts {
		if got := h.AwaitOwner(u.t, host.Name, owner.Name); got != host.Standby {
			u.t.Errorf("%s took over %s, but its next owner was %s", got, host.Name, host.Standby)
		}
	}
	u.Open(h.url("/hosts/edi"))
	u.sees("1 in the last 24 hours")
	u.inspect("host")
	u.Open(h.url("/hosts"))
	u.inspect("hosts")
	return owner
}

func correctsTheTypo(u user, h *hub) {
	u.Open(h.url("/messages?state=suspended"))
	u.sees("1 suspended message")
	u.click("typo")
	u.click("Correct content")
	u.Await(`!document.querySelector("dialog fieldset").disabled`)
	u.Run(`document.querySelector("dialog textarea").value = "fixed"; document.querySelector("dialog button").click()`)
	u.sees("would be sent to")
	u.Run(`document.querySelector("dialog .primary").click()`)
	u.sees("Replaces")
}

func showsALostQuorum(u user, h *hub) {
	others := slices.DeleteFunc(slices.Clone(h.Nodes), func(n *cluster.Node) bool { return n == h.watcher })
	for _, n := range others {
		must(u.t, n.Kill())
	}
	await.Until(u.t, "every lease has expired", func() bool {
		const lease = 12 * time.Second // with a margin for a grant that is committed later
		s, err := h.watcher.Status(u.t.Context())
		return err == nil && s.Cluster.LastLease != nil && time.Since(*s.Cluster.LastLease) > lease
	})
	u.Open(h.url("/events"))
	u.Await(`document.querySelector(".lines span").textContent.startsWith("no quorum")`)
	for _, n := range others {
		must(u.t, n.Start())
	}
	h.AwaitOwner(u.t, "edi", "")
	u.sees("Quorum restored")
	u.Await(`[...document.querySelectorAll(".lines svg")].every((bar) => bar.ariaLabel.includes("no quorum"))`)
	u.inspect("events")
	h.CLI(u.t, h.watcher).AwaitOutput("the cluster had no quorum for", "events")
}
