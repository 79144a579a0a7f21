package main

import (
	"context"
	"encoding/json"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

const (
	// replicaTimeout limits the wait for one server's list of its replicas.
	replicaTimeout  = 2 * time.Second
	replicasSubject = "$SYS.REQ.ACCOUNT." + server.DEFAULT_GLOBAL_ACCOUNT + ".JSZ"
)

// followers knows how far the replicas of other servers reach. It asks each server at most once.
type followers struct {
	admin *nats.Conn
	// streams has each server's answer, which is empty if the server gave none.
	streams map[string][]server.StreamDetail
}

func newFollowers(admin *nats.Conn) *followers {
	return &followers{admin: admin, streams: map[string][]server.StreamDetail{}}
}

// missing returns the followers of a stream that are offline, or lack messages that it had at its previous
// position. The leader's flag Current is no evidence: under load, one follower is always an entry behind.
func (f *followers) missing(ctx context.Context, info *jetstream.StreamInfo, previous queueserver.Position) (names []string) {
	if info.Cluster == nil {
		return nil
	}
	last := previous.Last
	if !previous.Created.Equal(info.Created) {
		last = info.State.LastSeq
	}
	isNew := time.Since(info.Created) < sweepInterval
	for _, r := range info.Cluster.Replicas {
		if r.Offline || !r.Current && !isNew && !f.has(ctx, r.Name, info.Config.Name, last) {
			names = append(names, r.Name)
		}
	}
	return names
}

// has reports whether the named server says that it stores a stream up to a sequence number.
func (f *followers) has(ctx context.Context, name, stream string, last uint64) bool {
	if _, asked := f.streams[name]; !asked {
		f.streams[name] = f.ask(ctx, name)
	}
	for _, s := range f.streams[name] {
		if s.Name == stream {
			return s.State.LastSeq >= last
		}
	}
	return false
}

func (f *followers) ask(ctx context.Context, name string) []server.StreamDetail {
	ctx, cancel := context.WithTimeout(ctx, replicaTimeout)
	defer cancel()
	request, _ := json.Marshal(server.JszEventOptions{ // never fails
		JSzOptions:         server.JSzOptions{Streams: true},
		EventFilterOptions: server.EventFilterOptions{Name: name, ExactMatch: true},
	})
	answer, err := f.admin.RequestWithContext(ctx, replicasSubject, request)
	var reply struct{ Data server.AccountDetail }
	if err != nil || json.Unmarshal(answer.Data, &reply) != nil {
		return nil
	}
	return reply.Data.Streams
}
