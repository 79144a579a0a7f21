package console

import (
	"archive/zip"
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// Every credential starts with "hush". Only those with "hush-literal" may be stored, in the ledger.
const plantedDeployment = `
hosts: {h: {clustered: true}}
receive_locations:
  web: {host: h, adapter: http, track: content, to: [queue, copy], endpoint: {listen: "127.0.0.1:%[1]d", auth: none}}
  queued: {host: h, adapter: queue, track: content, to: [refusing, down], endpoint: {broker: "embedded:", queue: orders}}
  filtered: {host: h, adapter: queue, to: [checked], endpoint: {broker: "embedded:", queue: copies}}
send_ports:
  copy: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: copies, headers: ["*", http.query.pin]}}
  queue:
    host: h
    adapter: queue
    endpoint:
      broker: "embedded:"
      queue: orders
      headers: ["*", http.header.x-auth-key, http.query, http.query.api_key, http.query.next, http.query.pin, http.query.state]
  refusing:
    host: h
    adapter: http
    endpoint: {url: "%[2]s/refuse/hooks/hush-literal-path?sig=hush-literal-query", %[3]s}
  down:
    host: h
    adapter: http
    endpoint: {url: "%[2]s/down", %[3]s}
  checked:
    host: h
    adapter: discard
    endpoint: {}
    steps: [{step: filter, with: {keep: 'context[context["http.query.pin"]] == ""'}}]
`

const plantedLogin = `auth: basic, user: erp, password: hush-literal-password, headers: {X-Api-Key: hush-literal-old, X-Tenant: "${secret:tenant}",` +
	` X-Relayed: "{{http.query}}", X-Pin: "{{http.query.pin}}", X-Caller: "{{http.header.x-auth-key}}", X-Next: "{{http.query.next}}"}`

// echoCredentials fails each request, and repeats its credentials with and without their names.
func echoCredentials(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/down" {
		w.WriteHeader(http.StatusUnauthorized)
	} else {
		w.WriteHeader(http.StatusUnprocessableEntity)
	}
	_, password, _ := r.BasicAuth()
	_, nested, _ := strings.Cut(r.Header.Get("X-Next"), "sig=")
	fmt.Fprintln(w, `echoed {"refresh_token":"hush-issued"} /login?pin=hush-issued`, password, nested, r.URL)
	for _, name := range []string{"X-Pin", "X-Caller", "X-Api-Key", "X-Tenant", "X-Relayed"} {
		fmt.Fprintln(w, r.Header.Get(name))
	}
}

func TestNoOutputHasAPlantedCredential(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c := testcluster.Start(t, 1, testcluster.OpenConsole, testcluster.QueueServers, testcluster.Adapters(t, "http", "queue", "discard", "steps"))
	n, cli := c.Nodes[0], c.CLI(t, c.Nodes[0])
	var outputs sync.Map
	erp := httptest.NewServer(http.HandlerFunc(echoCredentials))
	defer erp.Close()
	pager := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		outputs.Store("notification "+r.Header.Get("Idempotency-Key"), string(body))
	}))
	defer pager.Close()
	port, release, err := freeport.Take(1)
	must(err)
	defer release()

	cli.AwaitSuccess("cluster", "set", "masking.names=pin", "notify.url="+pager.URL+"/hush-literal-pager")
	await.Success(t, testcluster.Timeout, func() error {
		return c.CallAny(t.Context(), func(ctx context.Context, client *api.Client) error {
			return client.SetSecret(ctx, "tenant", "hush-secret")
		})
	})
	source, file := fmt.Sprintf(plantedDeployment, port, erp.URL, plantedLogin), filepath.Join(t.TempDir(), "app.yaml")
	c.MustDeploy(t, source, "h")
	must(os.WriteFile(file, []byte(strings.ReplaceAll(source, "hush-literal", "hush-literal-new")), 0o600))
	outputs.Store("deploy", cli.Run("deploy", file))
	query := url.Values{
		"order": {"A17"}, "api_key": {"hush-key"}, "pin": {"hush-pin"},
		"next": {"https://u:hush-login@shop.example/?sig=hush-nested"}, "state": {`{"password":"hush-json"}`},
	}
	var id string
	await.Success(t, testcluster.Timeout, func() error {
		header, _, err := requestWithKey(t.Context(), http.MethodPost, fmt.Sprintf("http://127.0.0.1:%d/?%s", port, query.Encode()))
		id = header.Get("Fairlead-Message-Id")
		return err
	})
	cli.AwaitOutput("echoed", "port", "show", "down")
	collect := func(phase string, paths ...string) {
		for _, path := range append(paths, strings.Fields(`alerts deployments events hosts/h locations/web locations/queued messages ports ports/down
			ports/refusing routes settings metrics v1/status v1/events v1/configuration v1/deployments v1/messages v1/messages/causes v1/ports v1/cluster/settings`)...) {
			_, body, err := requestWithKey(t.Context(), http.MethodGet, n.Console()+path)
			must(err)
			outputs.Store(phase+" /"+path, body)
		}
	}
	collect("during the outage", "", "messages/"+id, "v1/messages/"+id)
	peeked := cli.Run("queue", "peek", "orders", "1", "-o", "json")
	if outputs.Store("queue peek", peeked); !strings.Contains(peeked, "A17") {
		t.Errorf("the queued message lacks its ordinary properties: %s", peeked)
	}

	c.MustDeploy(t, strings.Replace(source, "/down", "/refuse", 1), "h")
	await.Success(t, testcluster.Timeout, func() error {
		return c.CallAny(t.Context(), func(ctx context.Context, client *api.Client) error {
			list, err := client.Messages(ctx, api.MessageFilter{Location: "queued"})
			if err != nil || len(list.Messages) == 0 || list.Messages[0].State != api.MessageSuspended {
				return fmt.Errorf("no suspended message: %v, %v", list, err)
			}
			id = list.Messages[0].ID
			return nil
		})
	})
	cli.AwaitOutput("echoed", "message", "show", id)
	cli.AwaitOutput("no such property", "message", "list", "--state", "suspended", "-o", "json")
	outputs.Store("notify test", cli.Run("notify", "test"))
	collect("after the suspension", "", "messages/"+id, "v1/messages/"+id)

	// An earlier version may have written the log that goes into the bundle.
	bundle, oldLog := filepath.Join(t.TempDir(), "bundle.zip"), filepath.Join(t.TempDir(), "log")
	must(os.WriteFile(oldLog, []byte(`error="GET /?pin=hush-old failed"`), 0o600))
	report, _ := cli.Try("doctor", "-c", filepath.Join(n.Dir, "node.yaml"), "--log", oldLog, "--bundle", bundle) // fails because of the alerts
	outputs.Store("doctor", report)
	archive, err := zip.OpenReader(bundle)
	must(err)
	defer archive.Close()
	c.Stop(t, n)
	for _, files := range []fs.FS{archive, os.DirFS(n.Dir)} {
		must(fs.WalkDir(files, ".", func(path string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() || strings.Contains(path, "jetstream/") { // the queue is a destination
				return err
			}
			data, err := fs.ReadFile(files, path)
			text := string(data)
			if strings.HasPrefix(path, "data/raft/") || strings.HasPrefix(path, "data/") && strings.Contains(path, "settings") {
				text = strings.ReplaceAll(text, "hush-literal", "")
			}
			outputs.Store(path, text)
			return err
		}))
	}
	for place, output := range outputs.Range {
		text := output.(string)
		if i := max(strings.Index(text, "hush"), strings.Index(text, "canary")); i >= 0 { // requestWithKey sends the canary
			t.Errorf("%s has a credential: %q", place, text[max(0, i-200):min(len(text), i+100)])
		}
	}
}
