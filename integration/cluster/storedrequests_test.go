package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const storingListener = `
hosts: {intake: {clustered: true}}
receive_locations:
  in:
    host: intake
    adapter: http
    endpoint: {listen: %q, path: /in, auth: bearer, callers: [{name: acme, token: test-token}]}
    keep: cluster
    track: none
    ordered: true
    to: [out]
send_ports:
  out: {host: intake, adapter: file, endpoint: {directory: %q, name: "{{fairlead.id}}"}}
`

func TestAcceptedRequestIsFoundWhileItWaitsInTheStore(t *testing.T) {
	t.Parallel()
	const count = 60
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "http"), testcluster.Failover, testcluster.QueueServers)
	address, out, client := testhttp.ListenAddress(t), t.TempDir(), testhttp.NewClient(t)
	c.AwaitQueueServers(t)
	c.MustDeploy(t, fmt.Sprintf(storingListener, address, out), "intake")
	owner := c.Node(c.AwaitOwner(t, "intake", ""))
	other := c.Nodes[0]
	if other == owner {
		other = c.Nodes[1]
	}
	cli := c.CLI(t, other)
	cli.Run("port", "stop", "out")
	var last string
	for i := range count {
		a := testhttp.PostUntilDecided(t.Context(), client, fmt.Sprintf("http://%s/in?order=PO-%d", address, 1000+i), fmt.Sprint(i), "order")
		if last = a.MessageID; a.Status != http.StatusAccepted {
			t.Fatalf("got %+v", a)
		}
	}
	lists := func(want int, args ...string) error {
		text, err := cli.Try(append([]string{"message", "list", "-o", "json"}, args...)...)
		text = text[max(0, strings.Index(text, "[\n")):] // after the warnings
		var messages []api.Message
		if err != nil || json.Unmarshal([]byte(text), &messages) != nil || len(messages) != want {
			return fmt.Errorf("list %v: got %d messages, want %d: %v: %.500s", args, len(messages), want, err, text)
		}
		if m := messages[want-1]; m.ID != last || m.State != api.MessageInFlight {
			return fmt.Errorf("list %v: the last message is %+v", args, m)
		}
		return nil
	}
	isFound := func() error {
		if text, err := cli.Try("message", "show", last); err != nil || !strings.Contains(text, "waiting for its turn") {
			return fmt.Errorf("show: %v: %s", err, text)
		}
		if text, _ := cli.Try("message", "list", "--csv"); strings.Count(text, api.MessageInFlight)+strings.Count(text, api.MessageInDoubt) != count {
			return fmt.Errorf("export: %s", text)
		}
		for _, filter := range [][]string{{"--find", last[:30]}, {"--search", fmt.Sprint("po-", 1000+count-1)}} {
			if err := lists(1, filter...); err != nil {
				return err
			}
		}
		return lists(count, "--location", "in", "--port", "out")
	}
	if err := isFound(); err != nil {
		t.Fatal(err)
	}
	if text, _ := cli.Try("message", "list", "--search", "test-token"); strings.Contains(text, last) {
		t.Errorf("a credential was found: %s", text)
	}
	if text, _ := cli.Try("message", "find", "--sha256", strings.Repeat("0", 64)); !strings.Contains(text, "some are waiting at in") {
		t.Errorf("find: %s", text)
	}
	if text, _ := cli.Try("message", "discard", last, "--yes"); !strings.Contains(text, "has not started") {
		t.Errorf("discard: %s", text)
	}

	if err := owner.Kill(); err != nil {
		t.Fatal(err)
	}
	c.AwaitOwner(t, "intake", owner.Name)
	await.Success(t, time.Minute, isFound)
	cli.Run("port", "start", "out")
	testcluster.AwaitFiles(t, out, count)
}
