package main

import (
	"fmt"
	"testing"
	"time"
)

func TestFollowersWithoutTheMessagesAreBehindEvenIfCalledCurrent(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a cluster")
	}
	t.Parallel()
	var servers []*queues
	for _, s := range three(t, "a", "b", "c") {
		servers = append(servers, startServer(t, s))
	}
	ready(t, servers...)
	js, system := connect(t, servers[0]), servers[0].janitor.admin
	stream := makeQueue(t, js, "orders", 3)
	eventually(t, time.Minute, func() string {
		if _, err := js.Publish(t.Context(), "orders", nil); err != nil {
			return err.Error()
		}
		return ""
	})
	eventually(t, time.Minute, func() string {
		info, err := stream.Info(t.Context())
		if err != nil {
			return err.Error()
		}
		if behind := serversBehind(t.Context(), system, info); len(behind) > 0 || len(info.Cluster.Replicas) != 2 {
			return fmt.Sprintf("%v of %d followers are behind", behind, len(info.Cluster.Replicas))
		}
		return ""
	})

	info := stream.CachedInfo()
	info.State.LastSeq++
	if behind := serversBehind(t.Context(), system, info); len(behind) != 2 {
		t.Errorf("%v are behind, want both followers", behind)
	}
}
