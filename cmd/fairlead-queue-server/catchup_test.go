package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

func TestServerWithNewDiskCatchesUpBeforeItSaysSo(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: replaces one of three servers")
	}
	t.Parallel()
	const messages = 50
	settings := three(t, "a_1", "b_1", "c_1")
	var servers []*queues
	for _, s := range settings {
		servers = append(servers, startServer(t, s))
	}
	ready(t, servers...)
	js := connect(t, servers[0])
	makeQueue(t, js, "orders", 3)
	for i := range messages {
		eventually(t, time.Minute, func() string {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			_, err := js.Publish(ctx, "orders", nil, jetstream.WithMsgID(fmt.Sprint(i)))
			return errorText(err)
		})
	}
	awaitCaughtUp := func(q *queues) {
		t.Helper()
		eventually(t, 2*time.Minute, func() string {
			if r := q.report(); !r.Ready || r.CatchingUp {
				return q.settings.Name + " is catching up"
			}
			return ""
		})
	}
	servers[2].close()
	awaitCaughtUp(servers[0]) // another server's absence does not count

	fresh := settings[2]
	fresh.Name = "c_2"
	fresh.Dir = t.TempDir()
	fresh.Members = []string{"a_1", "b_1", "c_2"}
	replacement := startServer(t, fresh)
	ready(t, replacement)
	if !replacement.report().CatchingUp {
		t.Error("the server claims to have caught up before it was given a replica")
	}
	servers[0].janitor.setMembers(fresh.Members)
	servers[1].janitor.setMembers(fresh.Members)
	awaitCaughtUp(replacement)
	if got := replacement.report().Messages; got != messages {
		t.Errorf("the server caught up with %d of %d messages", got, messages)
	}
}
