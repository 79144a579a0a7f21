package console

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const relayWithCredentials = `
hosts: {h: {clustered: true}}
receive_locations:
  web: {host: h, adapter: http, track: content, to: [erp], endpoint: {listen: "127.0.0.1:%d", auth: none}}
send_ports:
  erp:
    host: h
    adapter: http
    endpoint:
      url: %s/hooks/canary-path
      headers: {X-Api-Key: canary-key, X-Partner: canary-old, X-Relayed: "{{http.query}} {{http.header.x-auth-key}}"}
`

func TestCredentialsAreHiddenButDelivered(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.OpenConsole)
	cli := c.CLI(t, c.Nodes[0])
	const query = "api_key=canary-caller&pin=canary-caller&order=A17"
	var requests atomic.Int32
	erp := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/hooks/canary-path" || r.Header.Get("X-Api-Key") != "canary-key" || r.Header.Get("X-Relayed") != query+" canary-caller" {
			t.Errorf("the destination got %s with %v", r.URL, r.Header)
		}
		if requests.Add(1) == 2 { // suspends the resent message
			w.WriteHeader(http.StatusUnprocessableEntity)
		}
	}))
	defer erp.Close()
	port, release, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	defer release()

	cli.AwaitSuccess("cluster", "set", "masking.names=pin")
	source := fmt.Sprintf(relayWithCredentials, port, erp.URL)
	c.MustDeploy(t, source, "h")
	c.MustDeploy(t, strings.ReplaceAll(source, "canary-old", "canary-new"), "h")
	cli.Run("application", "rollback", "default", "1")
	if got := cli.Run("application", "show"); !strings.Contains(got, strings.TrimSpace(source)) {
		t.Errorf("the file after a rollback is %s", got)
	}
	var id string
	await.Success(t, testcluster.Timeout, func() error {
		header, _, err := requestWithKey(t.Context(), http.MethodPost, fmt.Sprintf("http://127.0.0.1:%d/?%s", port, query))
		id = header.Get("Fairlead-Message-Id")
		return err
	})
	var resent *api.ResendReply
	await.Success(t, testcluster.Timeout, func() error {
		return c.CallAny(t.Context(), func(ctx context.Context, client *api.Client) (err error) {
			resent, err = client.ResendMessage(ctx, id, api.ResendRequest{})
			return err
		})
	})
	cli.AwaitOutput(resent.ID, "message", "list", "--state", "suspended")

	// The pin was never recorded, and the order is hidden although it was.
	cli.AwaitOutput("order=A17", "message", "show", id)
	cli.Run("cluster", "set", "masking.names=order")
	cli.AwaitOutput("api_key=***&pin=***&order=***", "message", "show", id)
	for _, path := range []string{"/", "/ports/erp", "/deployments", "/messages/" + resent.ID, "/v1/messages/" + id, "/v1/configuration", "/v1/status", "/v1/events"} {
		if _, body, err := requestWithKey(t.Context(), http.MethodGet, c.Nodes[0].Console()+path[1:]); err != nil || strings.Contains(body, "canary") {
			t.Errorf("%s: got %v, want a page without credentials:\n%s", path, err, body)
		}
	}
	for _, file := range []string{c.Nodes[0].LogFile(), filepath.Join(c.Nodes[0].Dir, "data", "raft", "log.db")} {
		if data, err := os.ReadFile(file); err != nil || strings.Contains(string(data), "canary-caller") {
			t.Errorf("%s has the caller's credentials or is unreadable: %v", file, err)
		}
	}
	cli.Run("message", "resume", resent.ID)
	await.Until(t, "the resumed message is delivered", func() bool { return requests.Load() == 3 })
}

func requestWithKey(ctx context.Context, method, url string) (http.Header, string, error) {
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader("order"))
	if err != nil {
		return nil, "", err
	}
	r.Header.Set("X-Auth-Key", "canary-caller")
	response, err := (&http.Client{Timeout: testcluster.Timeout}).Do(r)
	if err != nil {
		return nil, "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s: %s", response.Status, body)
	}
	return response.Header, string(body), err
}
