package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

const (
	// handoverInterval is how often a witness checks whether it leads.
	handoverInterval = 500 * time.Millisecond
	// handoverTimeout limits one request to step down.
	handoverTimeout = 2 * time.Second
	// successorSilence is how long a successor may have been silent. It exceeds a heartbeat.
	successorSilence = 1200 * time.Millisecond
)

// handover moves leadership from a witness to a member, so that losing the witness needs no
// election. A witness must remain electable: after a member fails, it may have the only current log.
type handover struct {
	ns          *server.Server
	user, admin *nats.Conn
	witnesses   atomic.Pointer[[]string]
	log         *slog.Logger
	cancel      context.CancelFunc
	task        sync.WaitGroup
}

func startHandover(ns *server.Server, user, admin *nats.Conn, witnesses []string, log *slog.Logger) *handover {
	ctx, cancel := context.WithCancel(context.Background())
	h := &handover{ns: ns, user: user, admin: admin, log: log, cancel: cancel}
	h.witnesses.Store(&witnesses)
	h.task.Go(func() {
		for pause.For(ctx, handoverInterval) {
			if slices.Contains(*h.witnesses.Load(), ns.Name()) {
				h.stepDownAll(ctx)
			}
		}
	})
	return h
}

func (h *handover) close() {
	h.cancel()
	h.task.Wait()
}

// stepDownAll hands over the streams and consumers, and then the cluster, whose leader they need.
func (h *handover) stepDownAll(ctx context.Context) {
	if successors := h.successors(server.DEFAULT_GLOBAL_ACCOUNT); len(successors) > 0 {
		account, err := h.ns.JszAccount(&server.JSzOptions{Account: server.DEFAULT_GLOBAL_ACCOUNT, Streams: true, Consumer: true, RaftGroups: true})
		if err != nil {
			h.log.Debug("cannot list the queues that this witness leads", "error", err)
			return
		}
		for _, s := range account.Streams {
			h.stepDown(ctx, h.user, fmt.Sprintf(server.JSApiStreamLeaderStepDownT, s.Name), successors[s.RaftGroup])
			for _, c := range s.ConsumerRaftGroups {
				h.stepDown(ctx, h.user, fmt.Sprintf(server.JSApiConsumerLeaderStepDownT, s.Name, c.Name), successors[c.RaftGroup])
			}
		}
	}
	for _, to := range h.successors(server.DEFAULT_SYSTEM_ACCOUNT) {
		h.stepDown(ctx, h.admin, server.JSApiLeaderStepDown, to)
	}
}

// successors returns the next leader of each of an account's Raft groups that can be handed over.
func (h *handover) successors(account string) map[string]string {
	all := map[string]string{}
	if status := h.ns.Raftz(&server.RaftzOptions{AccountFilter: account}); status != nil {
		for name, group := range (*status)[account] {
			if to := successor(group, *h.witnesses.Load()); to != "" {
				all[name] = to
			}
		}
	}
	return all
}

// successor returns a live, current member of a group that this server leads, or "". Stepping down
// without one would leave the group leaderless.
func successor(group server.RaftzGroup, witnesses []string) string {
	if group.State != server.Leader.String() {
		return ""
	}
	for _, p := range group.Peers {
		silence, err := time.ParseDuration(p.LastSeen)
		if err == nil && silence < successorSilence && p.LastReplicatedIndex >= max(group.Committed, 1) && !slices.Contains(witnesses, p.Name) {
			return p.Name
		}
	}
	return ""
}

// stepDown transfers one leadership, unless to is empty. The next check repeats a failed transfer.
func (h *handover) stepDown(ctx context.Context, nc *nats.Conn, subject, to string) {
	if to == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	request, err := json.Marshal(server.JSApiLeaderStepdownRequest{Placement: &server.Placement{Preferred: to}})
	if err == nil {
		_, err = nc.RequestWithContext(ctx, subject, request)
	}
	h.log.Debug("asked a member to take over from this witness", "request", subject, "server", to, "error", err)
}
