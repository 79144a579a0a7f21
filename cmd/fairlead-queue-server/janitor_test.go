package main

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

func TestTrimDeletesOnlySettledMessagesAfterRetention(t *testing.T) {
	q := startServer(t, settingsOf(t, "alone"))
	js := connect(t, q)
	stream := makeQueue(t, js, "orders", 1)
	for i := range 10 {
		if _, err := js.Publish(t.Context(), "orders", fmt.Appendf(nil, "message %d", i)); err != nil {
			t.Fatal(err)
		}
	}
	tend := func(now time.Time) (queueserver.Queue, uint64) {
		t.Helper()
		info, err := stream.Info(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		found, err := q.janitor.trim(t.Context(), info, now)
		if err != nil {
			t.Fatal(err)
		}
		if info, err = stream.Info(t.Context()); err != nil {
			t.Fatal(err)
		}
		return found, info.State.Msgs
	}
	later := time.Now().Add(2 * retention)
	if found, left := tend(later); left != 10 || found.Waiting != 10 {
		t.Fatalf("without a reader %d of 10 messages are left, %d wait", left, found.Waiting)
	}
	settle := func(reader string, count int) {
		t.Helper()
		c, err := stream.CreateOrUpdateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: reader, AckPolicy: jetstream.AckExplicitPolicy})
		if err != nil {
			t.Fatal(err)
		}
		batch, err := c.Fetch(count)
		if err != nil {
			t.Fatal(err)
		}
		for m := range batch.Messages() {
			if err := m.DoubleAck(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	settle("quick", 8)
	settle("slow", 3)
	if _, left := tend(time.Now()); left != 10 {
		t.Errorf("%d of 10 messages remain immediately after being settled", left)
	}
	if found, left := tend(later); left != 7 || found.Waiting != 7 {
		t.Errorf("%d messages are left and %d wait, want 7: the slower reader has settled 3", left, found.Waiting)
	}
}

func TestFullDiskRejectsMessagesWithoutLoss(t *testing.T) {
	s := settingsOf(t, "alone")
	s.MaxBytes = 4 << 20
	q := startServer(t, s)
	js := connect(t, q)
	stream := makeQueue(t, js, "orders", 1)
	stored, content := uint64(0), make([]byte, 256<<10)
	var refusal error
	for range 32 {
		if _, refusal = js.Publish(t.Context(), "orders", content); refusal != nil {
			break
		}
		stored++
	}
	var api *jetstream.APIError
	if !errors.As(refusal, &api) {
		t.Fatalf("after %d messages of 256 KiB into 4 MiB: %v", stored, refusal)
	}
	info, err := stream.Info(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if info.State.Msgs != stored {
		t.Errorf("%d messages are stored, but %d were acknowledged", info.State.Msgs, stored)
	}
	if got := q.janitor.quota.retention(info.Config); got != info.Config.Duplicates {
		t.Errorf("a full server keeps settled messages for %v, want %v", got, info.Config.Duplicates)
	}
	t.Logf("refused after %d with code %d: %v", stored, api.ErrorCode, refusal)
	if err := stream.Purge(t.Context()); err != nil {
		t.Fatal(err)
	}
	eventually(t, time.Minute, func() string {
		if _, err := js.Publish(t.Context(), "orders", content); err != nil {
			return "a message is still refused after space was freed: " + err.Error()
		}
		return ""
	})
}

func TestDepartedServerIsRemovedOnlyWithReplacement(t *testing.T) {
	for name, test := range map[string]struct{ online, offline, members, want string }{
		"all online":                         {"b c", "", "a b c", ""},
		"member offline":                     {"b d", "c", "a b c d", ""},
		"one has left and is replaced":       {"b d", "c", "a b d", queueserver.PeerID("c")},
		"one has left without a replacement": {"b", "c", "a b", ""},
		"online but not yet a member":        {"b c d", "", "a b d", ""},
	} {
		var others []*server.PeerInfo
		for other := range strings.FieldsSeq(test.online + " " + test.offline) {
			others = append(others, &server.PeerInfo{Peer: queueserver.PeerID(other), Offline: other == test.offline})
		}
		if got := departed(others, strings.Fields(test.members)); got != test.want {
			t.Errorf("%s: removes %q, want %q", name, got, test.want)
		}
	}
}

func TestPeerIDMatchesJetStream(t *testing.T) {
	q := startServer(t, settingsOf(t, "node-a_0123456789ab"))
	if got := queueserver.PeerID(q.settings.Name); got != q.ns.Node() {
		t.Errorf("peerID is %s, but the server reports %s", got, q.ns.Node())
	}
}

// If a node does not come back after a power cut, operators need to see which one it is.
func TestServerNameResolvesOfflinePeers(t *testing.T) {
	unnamed := func(name string) string {
		return "Server name unknown at this time (peerID: " + queueserver.PeerID(name) + ")"
	}
	members := []string{"node-a_01", "node-b_02"}
	for reported, want := range map[string]string{"node-a_01": "node-a_01", unnamed("node-b_02"): "node-b_02", unnamed("node-c_03"): "an absent node"} {
		if got := serverName(reported, members); got != want {
			t.Errorf("%s is called %q, want %q", reported, got, want)
		}
	}
}
