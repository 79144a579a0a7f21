package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// logTo writes a server's log to the test log.
type logTo struct{ t *testing.T }

func (l logTo) Write(p []byte) (int, error) {
	if l.t.Context().Err() == nil {
		l.t.Logf("%s", p)
	}
	return len(p), nil
}

func startServer(t *testing.T, s queueserver.Settings) *queues {
	t.Helper()
	log := slog.New(slog.NewTextHandler(logTo{t}, &slog.HandlerOptions{Level: slog.LevelWarn})).With("server", s.Name)
	q, err := serve(s, log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(q.close)
	return q
}

func connect(t *testing.T, q *queues) jetstream.JetStream {
	t.Helper()
	nc, err := nats.Connect("nats://"+q.ns.Addr().String(), nats.UserInfo(q.settings.User, q.settings.Password), nats.MaxReconnects(-1), nats.Timeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	timeout := time.Minute
	if len(q.settings.Routes) > 0 { // a cluster drops requests during an election, so callers repeat them
		timeout = 5 * time.Second
	}
	js, err := jetstream.New(nc, jetstream.WithDefaultTimeout(timeout))
	if err != nil {
		t.Fatal(err)
	}
	return js
}

// eventually waits until what returns "".
func eventually(t *testing.T, within time.Duration, what func() string) {
	t.Helper()
	end := time.Now().Add(within)
	for {
		missing := what()
		if missing == "" {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("after %v: %s", within, missing)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func ready(t *testing.T, all ...*queues) {
	t.Helper()
	for _, q := range all {
		eventually(t, time.Minute, func() string { return q.report().Problem })
	}
}

func settingsOf(t *testing.T, name string) queueserver.Settings {
	return queueserver.Settings{Name: name, Cluster: "test", Dir: t.TempDir(), MaxBytes: 1 << 30, User: "fairlead", Password: "secret-" + name, Replicas: 1}
}

// three returns the settings of servers that know each other.
func three(t *testing.T, names ...string) []queueserver.Settings {
	t.Helper()
	var all []queueserver.Settings
	var routes []string
	for _, name := range names {
		port, release, err := freeport.Take(1)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(release)
		s := settingsOf(t, name)
		s.Listen, s.RoutePassword, s.Replicas, s.Members = fmt.Sprintf("127.0.0.1:%d", port), "shared", 3, names
		routes = append(routes, s.Listen)
		all = append(all, s)
	}
	for i := range all {
		all[i].Routes = routes
	}
	return all
}

func makeQueue(t *testing.T, js jetstream.JetStream, name string, replicas int) jetstream.Stream {
	t.Helper()
	var stream jetstream.Stream
	eventually(t, time.Minute, func() string {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		var err error
		stream, err = js.CreateOrUpdateStream(ctx, jetstream.StreamConfig{
			Name: name, Subjects: []string{name}, Replicas: replicas, Metadata: map[string]string{protocol.QueueKindKey: protocol.QueueKind},
		})
		if err != nil {
			return err.Error()
		}
		return ""
	})
	return stream
}

func TestServerThatCannotOpenItsStoreExitsPromptly(t *testing.T) {
	s := settingsOf(t, "a")
	if err := os.WriteFile(filepath.Join(s.Dir, "jetstream"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	failed := make(chan error, 1)
	go func() {
		_, err := serve(s, slog.New(slog.DiscardHandler))
		failed <- err
	}()
	select {
	case err := <-failed:
		if err == nil {
			t.Error("the server started")
		}
	case <-time.After(startTimeout / 5):
		t.Error("the server waits for its startup timeout")
	}
}

func TestAcknowledgedMessagesSurvivePermanentServerLoss(t *testing.T) {
	t.Parallel()
	settings := three(t, "a", "b", "c", "d")
	var servers []*queues
	for _, s := range settings[:3] {
		s.Routes, s.Members = s.Routes[:3], s.Members[:3]
		servers = append(servers, startServer(t, s))
	}
	ready(t, servers...)
	makeQueue(t, connect(t, servers[0]), "orders", 3)
	for i := range 20 {
		js := connect(t, servers[i%3])
		eventually(t, time.Minute, func() string {
			_, err := js.Publish(t.Context(), "orders", fmt.Appendf(nil, "message %d", i), jetstream.WithMsgID(fmt.Sprint(i)))
			return errorText(err)
		})
	}
	servers[2].close()
	replacement := startServer(t, settings[3])
	members := []string{"a", "b", "d"}
	for _, q := range servers[:2] {
		q.janitor.setMembers(members)
	}
	replacement.janitor.setMembers(members)
	ready(t, servers[0], servers[1], replacement)
	all := []*queues{servers[0], servers[1], replacement}
	eventually(t, time.Minute, func() string {
		for _, q := range all {
			if !q.ns.JetStreamIsLeader() {
				continue
			}
			if err := q.janitor.removeDeparted(t.Context()); err != nil {
				return err.Error()
			}
		}
		stream, err := connect(t, servers[0]).Stream(t.Context(), "orders")
		if err != nil {
			return err.Error()
		}
		in := stream.CachedInfo()
		current := len(slices.DeleteFunc(currentServers(in.Cluster), func(name string) bool { return name == "c" }))
		if current != 3 || in.State.Msgs != 20 {
			return fmt.Sprintf("%d messages on %d servers", in.State.Msgs, current)
		}
		return ""
	})
	eventually(t, time.Minute, func() string { // a current replica may still be applying its log
		if r := replacement.report(); r.Messages != 20 {
			return fmt.Sprintf("the new server has %d messages, want 20", r.Messages)
		}
		return ""
	})
}
