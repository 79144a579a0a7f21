package queues

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// lookup knows one adapter, whose property names differ from those of the bundled queue adapter.
func lookup(adapter string) (handler.Binary, error) {
	const schema = `{"x-fairlead-reads": {"cursor": "group"}, "properties": {
		"url": {"x-fairlead-reach": true}, "box": {"x-fairlead-source": true, "x-fairlead-destination": true}, "group": {}}}`
	if adapter != "mq" {
		return handler.Binary{}, errors.New("not installed")
	}
	return handler.Binary{Receive: &handler.Side{Schema: []byte(schema)}, Send: &handler.Side{Schema: []byte(schema)}}, nil
}

// reading returns a deployment that sends to the queue orders, with a location for each "URL BOX GROUP".
func reading(endpoints ...string) *config.Deployment {
	d := &config.Deployment{
		ReceiveLocations: map[string]config.ReceiveLocation{},
		SendPorts:        map[string]config.SendPort{"out": {Adapter: "mq", Endpoint: map[string]any{"url": "embedded:", "box": "orders"}}},
	}
	for i, e := range endpoints {
		f := append(strings.Fields(e), "")
		d.ReceiveLocations[string(rune('a'+i))] = config.ReceiveLocation{Adapter: "mq", Endpoint: map[string]any{"url": f[0], "box": f[1], "group": f[2]}}
	}
	return d
}

func wantWarning(t *testing.T, name string, got []string, want string) {
	t.Helper()
	if text := strings.Join(got, "\n"); len(got) > 1 || (text == "") != (want == "") || !strings.Contains(text, want) {
		t.Errorf("%s: got %q, want %q", name, got, want)
	}
}

func TestWarningAboutQueueWithoutReader(t *testing.T) {
	const warning = "queue orders has no reader"
	for name, tt := range map[string]struct{ location, grant, want string }{
		"read":                {"embedded: orders", "other", ""},
		"misspelled":          {"embedded: order", "other", warning},
		"another broker":      {"nats://host orders", "other", warning},
		"reference":           {"embedded: ${env:QUEUE}", "other", ""},
		"application reads":   {"embedded: other", "orders:get", ""},
		"application may put": {"embedded: other", "orders:put", warning},
	} {
		tokens := []queueserver.Token{{Name: "shop", Queues: []string{tt.grant}}}
		wantWarning(t, name, unreadQueues(usageOf(reading(tt.location), tokens, lookup)), tt.want)
	}
}

func TestWarningAboutRenamedConsumer(t *testing.T) {
	for name, tt := range map[string]struct {
		before, after *config.Deployment
		want          string
	}{
		"renamed":             {reading("embedded: orders"), reading("embedded: orders new"), "fairlead queue delete orders --reader fairlead"},
		"on another broker":   {reading("nats://host orders old"), reading("nats://host orders new"), "changes its group from old to new"},
		"default spelled out": {reading("embedded: orders"), reading("embedded: orders fairlead"), ""},
		"second reader":       {reading("embedded: orders"), reading("embedded: orders new", "embedded: orders"), ""},
		"another queue":       {reading("embedded: orders old"), reading("embedded: invoices new"), ""},
		"first deployment":    {nil, reading("embedded: orders new"), ""},
	} {
		wantWarning(t, name, renamedReaders(tt.before, tt.after, lookup), tt.want)
	}
}

func TestStatusOfUnreadQueuesAndAbandonedReaders(t *testing.T) {
	now := time.Now()
	used := func() usage { return usageOf(reading("embedded: stopped", "embedded: renamed new"), nil, lookup) }
	got := describeQueues([]queueserver.Queue{
		{Name: "orders", UnreadSince: now.Add(-unreadAfter)},
		{Name: "young", UnreadSince: now},
		{Name: "stopped", UnreadSince: now.Add(-time.Hour)},
		{Name: "renamed", Readers: []queueserver.Reader{{Name: "old", Waiting: 1}, {Name: "idle"}, {Name: "new", Waiting: 1}}},
	}, used, now)
	for _, q := range got {
		if q.Unread != (q.Name == "orders") {
			t.Errorf("queue %s: unread is %t", q.Name, q.Unread)
		}
	}
	if abandoned := got[3].Abandoned; len(abandoned) != 1 || abandoned[0].Name != "old" {
		t.Errorf("abandoned readers: %+v, want old", abandoned)
	}
}
