package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestSuccessorIsLiveCurrentMember(t *testing.T) {
	for _, p := range []server.RaftzGroupPeer{
		{Name: "fit", LastSeen: "10ms", LastReplicatedIndex: 7},
		{Name: "silent", LastSeen: "2s", LastReplicatedIndex: 7},
		{Name: "never seen", LastReplicatedIndex: 7},
		{Name: "behind", LastSeen: "10ms", LastReplicatedIndex: 6},
		{Name: "witness", LastSeen: "10ms", LastReplicatedIndex: 7},
	} {
		group := server.RaftzGroup{State: server.Leader.String(), Committed: 7, Peers: map[string]server.RaftzGroupPeer{"id": p}}
		if got := successor(group, []string{"witness"}); (got != "") != (p.Name == "fit") {
			t.Errorf("%s: got %q", p.Name, got)
		}
	}
}

func TestWitnessesHandOverEveryLeadership(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for several elections")
	}
	t.Parallel()
	var all []*queues
	for _, s := range three(t, "a", "b", "c") {
		all = append(all, startServer(t, s))
	}
	ready(t, all...)
	js := connect(t, all[0])
	await.Success(t, time.Minute, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		stream, err := queuestore.Ensure(ctx, js, "orders", 3)
		if err != nil {
			return err
		}
		return queuestore.EnsureAppReader(ctx, stream)
	})
	for member, witnesses := range [][]string{{"b", "c"}, {"a", "c"}} {
		for _, q := range all {
			s := q.settings
			s.Witnesses = witnesses
			if err := q.change(s); err != nil {
				t.Fatal(err)
			}
		}
		ns, account := all[member].ns, server.DEFAULT_GLOBAL_ACCOUNT
		await.Success(t, time.Minute, func() error {
			meta, stream, consumer := ns.JetStreamIsLeader(), ns.JetStreamIsStreamLeader(account, "orders"), ns.JetStreamIsConsumerLeader(account, "orders", queuestore.AppReader)
			if !meta || !stream || !consumer {
				return fmt.Errorf("%s leads the cluster: %v, the stream: %v, the consumer: %v", ns.Name(), meta, stream, consumer)
			}
			return nil
		})
	}
}
