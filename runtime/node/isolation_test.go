package node

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// foreign is part of every name and setting that the users of billing must not see.
const foreign = "zzz"

// team is a deployed application. Its objects are named after mark.
type team struct {
	application, mark string
	message           string
	version           uint64
}

func (a *team) name(kind string) string { return appname.Qualify(a.application, a.mark+"-"+kind) }

func (a *team) source(every string) string {
	return fmt.Sprintf(`
application: %s
hosts: {%[2]s-host: {clustered: true, possible_owners: [node-b]}}
receive_locations:
  %[2]s-in: {host: %[2]s-host, adapter: desk, source: %[2]s-source, endpoint: {}, track: content, schedule: {every: %[3]s}}
send_ports:
  %[2]s-out: {host: %[2]s-host, adapter: desk, endpoint: {}, counters: [%[2]s-counter]}
tables: {%[2]s-table: {rows: {a: {}}}}
routes: [{name: %[2]s-route, for_each: %[2]s-table, to: [%[2]s-out]}]
counters: {%[2]s-counter: {}}
`, a.application, a.mark, every)
}

// teams is a cluster whose applications run on node-b, while requests go to node-a.
type teams struct {
	t      *testing.T
	node   *Node
	admin  *api.Client
	own    *team
	others []*team
}

func (c *teams) must(_ any, err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func startWithHTTP(t *testing.T, adapter string, prepare func(*Node), profiles ...string) *teams {
	port, release, err := freeport.Take(len(profiles))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	dir := withAdapter(t, adapter)
	n := startPrepared(t, func(n *Node) {
		n.cfg.File.Node.AdapterDirs = []string{dir}
		n.cfg.File.Listen.HTTP, n.cfg.File.Listen.HTTPAccess = fmt.Sprintf("127.0.0.1:%d", port), config.HTTPToken
		port++
		prepare(n)
	}, profiles...)[0]
	until(t, "the node is ready", func() bool { return n.peers.Upgraded() && n.Ready(t.Context()) == nil })
	return &teams{t: t, node: n, admin: clientOf(t, n)}
}

func startTeams(t *testing.T) *teams {
	c, ctx := startWithHTTP(t, "desk", func(*Node) {}, longLease, longLease), t.Context()
	c.own = &team{application: "billing", mark: "mine"}
	c.others = []*team{{application: "billing" + foreign, mark: foreign + "1"}, {application: appname.Default, mark: foreign + "2"}}
	for _, a := range append([]*team{c.own}, c.others...) {
		c.must(nil, c.admin.SetSecret(ctx, a.mark+"-secret", "canary"))
		c.must(c.admin.EditGrants(ctx, a.application, apitypes.GrantsEdit{Add: []string{"feature:source", "secret:" + a.mark + "-secret", "set-secret:" + a.mark + "-secret"}}))
		for _, every := range []string{"2s", "1s"} {
			reply, err := c.admin.Deploy(ctx, api.DeployRequest{Name: a.mark + ".yaml", Source: a.source(every)})
			c.must(reply, err)
			a.version = reply.Version
		}
		until(t, "both letters are suspended", func() bool {
			list, err := c.admin.Messages(ctx, api.MessageFilter{State: api.MessageSuspended, Application: a.application})
			if err == nil && len(list.Messages) == 2 {
				a.message = list.Messages[0].ID
			}
			return a.message != ""
		})
		c.must(c.admin.SetLocation(ctx, a.name("in"), api.LocationPoll))
		c.must(c.admin.SetPort(ctx, a.name("out"), api.PortStop))
	}
	return c
}

func (c *teams) token(name string, rights ...string) string {
	r := api.TokenRequest{Role: api.RoleLimited, Applications: rights}
	if len(rights) == 0 {
		r.Role = api.RoleAdmin
	}
	made, err := c.admin.MakeToken(c.t.Context(), name, r)
	c.must(made, err)
	return made.Secret
}

func (c *teams) open(token, request, body string) *http.Response {
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(c.t.Context(), method, "http://"+c.node.cfg.File.Listen.HTTP+path, strings.NewReader(body))
	c.must(r, err)
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/json")
	response, err := (&http.Client{Timeout: 2 * time.Minute}).Do(r)
	c.must(response, err)
	return response
}

func (c *teams) send(token, request, body string) (status int, reply string) {
	response := c.open(token, request, body)
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	c.must(data, err)
	return response.StatusCode, string(data)
}

func (c *teams) expect(token, request, body string, status int, text string) {
	c.t.Helper()
	if got, reply := c.send(token, request, body); got != status || !strings.Contains(reply, text) {
		c.t.Errorf("%s %s: got %d %.500s, want %d with %q", request, body, got, reply, status, text)
	}
}

// patterns lists every route of the API and every page of the console that needs credentials.
func (c *teams) patterns() []string {
	pages, err := (&console{node: c.node}).routes()
	c.must(pages, err)
	return slices.DeleteFunc(append(slices.Sorted(maps.Keys(api.Rights())), slices.Sorted(maps.Keys(pages))...), func(p string) bool {
		return strings.Contains(p, api.SignInPath) || strings.Contains(p, api.AssetsPath) || strings.Contains(p, "/readyz/")
	})
}

// request aims a route at an application. aimed is false if the route cannot name one.
func (c *teams) request(pattern string, a *team) (request, body string, aimed bool) {
	general := strings.NewReplacer("{$}", "", "/nodes/{name}", "/nodes/node-b", "/adapters/{name}", "/adapters/desk", "{sequence}", "1",
		"/edit/{kind}/{name}", "/edit/ports/any", "{kind}", "ports", "{file...}", "").Replace(pattern)
	request = strings.NewReplacer("/hosts/{name}", "/hosts/"+a.name("host"), "/locations/{name}", "/locations/"+a.name("in"),
		"/ports/{name}", "/ports/"+a.name("out"), "/counters/{name}", "/counters/"+a.name("counter"), "/applications/{name}", "/applications/"+a.application,
		"/queues/{name}", "/queues/"+a.mark+"-queue", "/secrets/{name}", "/secrets/"+a.mark+"-secret", "/tokens/{name}", "/tokens/"+foreign,
		"/tables/{name}", "/tables/"+a.name("table"), "/messages/{id}", "/messages/"+a.message, "{version}", fmt.Sprint(a.version)).Replace(general)
	if strings.Contains(request, "{") {
		c.t.Fatalf("%s has a new wildcard: add an object for it to teams.request", pattern)
	}
	body, aimed = map[string]string{
		"POST /v1/deployments":        fmt.Sprintf(`{"source": %q}`, a.source("3s")),
		"POST /v1/drafts/test":        fmt.Sprintf(`{"source": %q, "port": "%s-out"}`, a.source("3s"), a.mark),
		"POST /v1/workbench/open":     fmt.Sprintf(`{"draft": {"application": %q}}`, a.application),
		"POST /v1/workbench/save":     fmt.Sprintf(`{"draft": {"application": %q}}`, a.application),
		"POST /v1/workbench/run":      fmt.Sprintf(`{"draft": {"application": %q}, "case": {"port": "%s-out", "inputs": [{"name": "a"}]}}`, a.application, a.mark),
		"POST /v1/alerts/mute":        fmt.Sprintf(`{"kind": "port", "name": %q}`, a.name("out")),
		"POST /v1/alerts/unmute":      fmt.Sprintf(`{"kind": "port", "name": %q}`, a.name("out")),
		"POST /v1/alerts/acknowledge": fmt.Sprintf(`{"kind": "port", "name": %q}`, a.name("out")),
		"POST /v1/secrets/{name}":     `{"value": "canary"}`,
		"POST /v1/routes/test":        fmt.Sprintf(`{"location": %q}`, a.name("in")),
		"POST /v1/messages/resume":    fmt.Sprintf(`{"filter": {"application": %q}}`, a.application),
		"POST /v1/messages/discard":   fmt.Sprintf(`{"filter": {"application": %q}}`, a.application),

		"POST /v1/messages/erase-preview":  fmt.Sprintf(`{"filter": {"application": %q}}`, a.application),
		"POST /v1/messages/erase":          fmt.Sprintf(`{"filter": {"application": %q}}`, a.application),
		"POST /v1/messages/resend-preview": fmt.Sprintf(`{"filter": {"application": %q}}`, a.application),
	}[pattern]
	if strings.HasPrefix(pattern, "POST") {
		body = cmp.Or(body, "{}")
	}
	return request, body, aimed || request != general
}

var foreignWord = regexp.MustCompile(`[\w.-]*` + foreign + `[\w-]*`)

// probe sends a request, and fails if the reply has foreign data that was not in the request.
func (c *teams) probe(token, request, body string) (status int, reply string) {
	c.t.Helper()
	status, reply = c.send(token, request, body)
	for _, word := range append(foreignWord.FindAllString(reply, -1), c.others[0].message, c.others[1].message) {
		if at := strings.Index(reply, word); at >= 0 && !strings.Contains(request+body, word) {
			c.t.Errorf("%s shows another application's data: %.250s", request, reply[max(at-100, 0):])
			break
		}
	}
	if status == http.StatusInternalServerError {
		c.t.Errorf("%s: %.300s", request, reply)
	}
	return status, reply
}

func (c *teams) eventsBy(token string) []api.Event {
	c.must(nil, c.admin.SetSecret(c.t.Context(), "barrier", "canary")) // this node has applied all earlier commands afterward
	events, err := c.admin.Events(c.t.Context(), 0)
	c.must(events, err)
	return slices.DeleteFunc(events, func(e api.Event) bool { return !strings.HasPrefix(e.By, "token "+token+" ") })
}

func TestNoRouteReachesAnotherApplication(t *testing.T) {
	t.Parallel()
	c := startTeams(t)
	c.token(foreign)
	deployer := c.token("deployer", "billing:deploy")
	for _, other := range c.others {
		c.checkForeignRoutes(deployer, other)
		c.checkForeignParameters(deployer, other)
	}
	if events := c.eventsBy("deployer"); len(events) > 0 { // see TestEveryCommandIsRecorded
		t.Errorf("requests for other applications had effects: %+v", events)
	}
	c.checkLevels()
	c.checkMutes(deployer)
	c.checkOwnReads(deployer)
	c.checkOwnCommands(deployer)
	c.checkEventStream(deployer)
}

func (c *teams) checkForeignRoutes(token string, other *team) {
	for _, pattern := range c.patterns() {
		request, body, aimed := c.request(pattern, other)
		status, reply := c.probe(token, request, body)
		switch post := strings.HasPrefix(pattern, "POST"); {
		case status == http.StatusForbidden, aimed && !post && status == http.StatusNotFound:
		case aimed:
			c.t.Errorf("%s: got %d %.200s, want a refusal", request, status, reply)
		case post && pattern != "POST /v1/drafts/edit": // which only returns its input
			c.t.Errorf("%s is open to limited users: add a body that names an application to teams.request", pattern)
		}
		if !aimed && body == "" {
			c.probe(token, request+"?application="+other.application, "")
		}
	}
}

func (c *teams) checkForeignParameters(token string, other *team) {
	for _, query := range []string{"history=1", "text=txt", "search=t*t", "location=" + other.name("in"), "port=" + other.name("out"), "id=" + other.message,
		"where=true", "application=billing," + other.application, "application=,"} {
		for _, path := range []string{"/v1/messages?", "/v1/messages/export?", "/v1/deliveries/export?", "/messages?", "/routes?"} {
			c.probe(token, "GET "+path+query, "")
		}
	}
	c.probe(token, "GET /v1/messages/"+other.message[:8], "")
	c.probe(token, "POST /v1/messages/resend-preview", `{"filter": {}}`)
	c.probe(token, "POST /v1/messages/erase-preview", `{"filter": {"state": "settled"}}`)
	for _, verb := range []string{"resume", "discard"} {
		c.probe(token, "POST /v1/messages/"+verb, fmt.Sprintf(`{"ids": [%q]}`, other.message))
		c.probe(token, "POST /v1/messages/"+verb, fmt.Sprintf(`{"filter": {"location": %q}}`, other.name("in")))
	}
	for _, port := range []string{other.name("out"), "billing.unknown"} {
		c.probe(token, "POST /v1/messages/resume", fmt.Sprintf(`{"ids": [%q], "port": %q}`, c.own.message, port))
		c.probe(token, "POST /v1/messages/resend-preview", fmt.Sprintf(`{"filter": {}, "port": %q}`, port))
		c.probe(token, "POST /v1/messages/"+c.own.message+"/resend", fmt.Sprintf(`{"port": %q}`, port))
	}
	c.probe(token, "POST /v1/deployments", fmt.Sprintf(`{"application": "billing", "source": %q}`, other.source("3s")))
	for _, path := range []string{"newest", "newest/differences", fmt.Sprintf("%d/differences?from=%d", c.own.version, other.version)} {
		c.expect(token, "GET /v1/deployments/"+path, "", http.StatusForbidden, "")
	}
}

// checkLevels checks that a higher right in one application does not apply to another.
func (c *teams) checkLevels() {
	viewer, operator := c.token("viewer", "billing:view", "hr:deploy"), c.token("operator", "billing:operate", "hr:deploy")
	for pattern, role := range api.Rights() {
		request, body, aimed := c.request(pattern, c.own)
		if aimed && role != api.RoleViewer {
			c.expect(viewer, request, body, http.StatusForbidden, "")
		}
		if aimed && role == api.RoleAdmin {
			c.expect(operator, request, body, http.StatusForbidden, "")
		}
	}
	c.expect(c.token("default", "default:view"), "GET /v1/hosts/billing%2Emine-host", "", http.StatusForbidden, "")
	for range 2 {
		c.expect(operator, "GET /v1/messages/"+c.own.message+"/content", "", http.StatusOK, "text")
	}
	if e := c.eventsBy("operator"); len(e) != 1 || e[0].Kind != ledger.NoteContentRead || !strings.Contains(e[0].Text, c.own.message) {
		c.t.Errorf("reading content twice recorded %+v, want one event", e)
	}
}

// checkOwnReads checks that every route that shows billing to an admin also shows it to its users.
func (c *teams) checkOwnReads(token string) {
	admin := c.token("admin")
	for _, pattern := range c.patterns() {
		if request, body, _ := c.request(pattern, c.own); body == "" && !isQueueRoute(pattern) {
			status, reply := c.probe(token, request, "")
			if status == http.StatusForbidden && !strings.Contains(pattern, "{") {
				continue
			}
			if want, all := c.send(admin, request, ""); strings.Contains(all, "mine-") && (status != want || !strings.Contains(reply, "mine-")) {
				c.t.Errorf("%s hides the user's own application: %d %.200s", request, status, reply)
			}
		}
	}
	c.expect(token, "GET /v1/messages?history=1&limit=1", "", http.StatusOK, c.own.name("in")) // the others have newer messages
}

func (c *teams) checkOwnCommands(token string) {
	c.expect(token, "POST /v1/messages/resume", `{"filter": {}}`, http.StatusOK, `"done":2,"skipped":[]`)
	c.expect(token, "GET /v1/messages/"+c.own.message, "", http.StatusOK, "by token deployer")
	for _, pattern := range []string{"/ports/{name}/start", "/hosts/{name}/drill", "/routes/test", "/drafts/test", "/workbench/open", "/workbench/run", "/deployments", "/deployments/{version}/restore"} {
		request, body, _ := c.request("POST /v1"+pattern, c.own)
		if status, reply := c.probe(token, request, body); status != http.StatusOK {
			c.t.Errorf("%s: got %d %s", request, status, reply)
		}
	}
	for _, pattern := range c.patterns() { // errors must not suggest other names
		if request, body, aimed := c.request(pattern, &team{application: "billing", mark: "unknown", message: idOf(1), version: 999}); aimed && pattern != "POST /v1/deployments" {
			c.probe(token, request, body)
		}
	}
}

func (c *teams) checkEventStream(token string) {
	c.must(c.admin.EditGrants(c.t.Context(), "billing", apitypes.GrantsEdit{Add: []string{"env:LAST"}}))
	response := c.open(token, "GET /v1/events?follow=true", "")
	defer response.Body.Close()
	text := ""
	for lines := bufio.NewScanner(response.Body); !strings.Contains(text, "env:LAST") && lines.Scan(); {
		text += lines.Text()
	}
	for _, kind := range []string{"deployed", "group-owned", "item-suspended", "items-resumed", "location-polled", "port-stopped", "content-read"} {
		if !strings.Contains(text, kind) {
			c.t.Errorf("the event stream has no %s", kind)
		}
	}
	if word := foreignWord.FindString(text); word != "" {
		c.t.Errorf("the event stream shows %s", word)
	}
}
