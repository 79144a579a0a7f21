package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

const (
	// sweepInterval is the interval between sweeps.
	sweepInterval = 10 * time.Second
	// fastSweepPeriod is how long the janitor sweeps every second after a server joins or leaves.
	fastSweepPeriod = 30 * time.Second
	// sweepTimeout is the timeout for one sweep.
	sweepTimeout = 30 * time.Second
	// followerTimeout is the timeout on followers, whose request goes unanswered during an election.
	followerTimeout = 5 * time.Second
)

// janitor maintains the queues of all servers. Only the leader modifies them.
type janitor struct {
	ns       *server.Server
	settings queueserver.Settings
	log      *slog.Logger
	user     *nats.Conn // connection to the account that adapters use
	admin    *nats.Conn
	js       jetstream.JetStream
	quota    *quota
	skips    *skipDetector
	cancel   context.CancelFunc
	task     sync.WaitGroup
	paused   atomic.Bool // during an import, the streams are incomplete

	mu        sync.Mutex
	members   []string
	queues    []queueserver.Queue
	positions map[string]queueserver.Position
	deleted   map[string]time.Time
	outages   outages
}

func newJanitor(ns *server.Server, s queueserver.Settings, adminPassword string, log *slog.Logger) (*janitor, error) {
	k := &janitor{ns: ns, settings: s, log: log, members: s.Members}
	k.paused.Store(s.Import.Pending)
	connect := func(user, password string) (*nats.Conn, error) {
		return nats.Connect("", nats.InProcessServer(ns), nats.UserInfo(user, password), nats.MaxReconnects(-1))
	}
	var err error
	if k.user, err = connect(s.User, s.Password); err != nil {
		return nil, err
	}
	if k.admin, err = connect(admin, adminPassword); err != nil {
		k.user.Close()
		return nil, err
	}
	if k.js, err = jetstream.New(k.user); err != nil {
		return nil, err
	}
	k.skips = &skipDetector{ns: ns, js: k.js, held: map[string]queueserver.Loss{}}
	if k.quota, err = startQuota(ns, k.admin, s, log); err != nil {
		k.user.Close()
		k.admin.Close()
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	k.cancel = cancel
	k.task.Go(func() { k.run(ctx) })
	return k, nil
}

func (k *janitor) close() {
	k.cancel()
	k.task.Wait()
	k.quota.close()
	k.user.Close()
	k.admin.Close()
}

func (k *janitor) setMembers(members []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.members = members
}

func (k *janitor) currentMembers() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.members
}

// list returns the results of the last sweep: the queue states (on the leader only), the queue
// positions, and the deleted queues.
func (k *janitor) list() ([]queueserver.Queue, map[string]queueserver.Position, map[string]time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.queues, k.positions, k.deleted
}

func (k *janitor) run(ctx context.Context) {
	tick := time.NewTicker(reportInterval)
	defer tick.Stop()
	var due, changed time.Time
	for servers := 0; ; {
		// After a server has joined or left, replicas are moved and reported without delay.
		if online := onlineServers(k.ns); online != servers {
			servers, changed = online, time.Now()
		}
		isDue := time.Since(changed) < fastSweepPeriod || !time.Now().Before(due)
		if isDue && !k.paused.Load() {
			due = time.Now().Add(sweepInterval)
			if err := k.sweep(ctx); err != nil && ctx.Err() == nil {
				k.log.Debug("cannot list the queues", "error", err)
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// sweep records the positions of the queues. On the leader it also adjusts replicas, deletes settled
// messages and removes former servers.
func (k *janitor) sweep(ctx context.Context) error {
	var found []queueserver.Queue
	var names []string // of all streams; only the leader lists them
	var deleted map[string]time.Time
	positions := map[string]queueserver.Position{}
	defer func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		k.outages = k.outages.update(names, positions, time.Now())
		found = k.outages.mark(found, names, time.Now())
		k.queues, k.positions, k.deleted = found, positions, deleted
	}()
	leads, online := len(k.settings.Routes) == 0 || k.ns.JetStreamIsLeader(), onlineServers(k.ns)
	total := len(otherServers(k.ns)) + 1
	limit := sweepTimeout
	if !leads {
		limit = followerTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if leads {
		if err := k.removeDeparted(ctx); err != nil {
			k.log.Warn("cannot remove a former queue server", "error", err)
		}
		var err error
		if names, err = queuestore.StreamNames(ctx, k.js); err != nil {
			return err
		}
	}
	// Read the whole list first: a slow queue can use up the rest of the timeout.
	var infos []*jetstream.StreamInfo
	streams, seen := k.js.ListStreams(ctx), map[string]bool{}
	for info := range streams.Info() {
		infos = append(infos, info)
	}
	if streams.Err() != nil {
		names = nil // a stream that is not in a partial list may well have a leader
	}
	others := newFollowers(k.admin)
	_, previous, _ := k.list()
	for _, info := range infos {
		if seen[info.Config.Name] { // while a queue has no leader, the list has gaps and duplicates
			continue
		}
		seen[info.Config.Name] = true
		internal := info.Config.Name == queuestore.DeletionsStream
		if internal {
			deleted = queuestore.Deletions(info.Config.Metadata)
		} else if p, known := position(info); known {
			positions[info.Config.Name] = p
		}
		if !leads {
			continue
		}
		if err := replicate(ctx, k.js, info.Config, online, total); err != nil {
			k.log.Warn("cannot change the replicas of queue " + info.Config.Name + ": " + err.Error())
		}
		if internal {
			continue
		}
		q, err := k.trim(ctx, info, time.Now())
		if err != nil {
			k.log.Debug("cannot check a queue", "queue", info.Config.Name, "error", err)
		}
		for _, name := range others.missing(ctx, info, previous[q.Name]) {
			q.Missing = append(q.Missing, serverName(name, k.currentMembers()))
		}
		found = append(found, q)
	}
	return streams.Err()
}

// trim counts a queue's waiting messages, and deletes the messages that every reader has settled
// and whose retention has passed.
func (k *janitor) trim(ctx context.Context, info *jetstream.StreamInfo, now time.Time) (queueserver.Queue, error) {
	q := queueserver.Queue{Name: info.Config.Name, Waiting: info.State.Msgs, Replicas: copies(info)}
	if c := info.Cluster; c != nil {
		members := k.currentMembers()
		if c.Leader != "" {
			q.Holders = append(q.Holders, serverName(c.Leader, members))
		}
		for _, r := range c.Replicas {
			q.Holders = append(q.Holders, serverName(r.Name, members))
		}
	}
	if err := queuestore.CheckLeader(info); err != nil {
		return q, err
	}
	if store, ok := batchstore.StoreOf(q.Name); ok {
		_, ids, err := batchstore.Inspect(ctx, k.js, store)
		q.Waiting = uint64(len(ids))
		return q, err
	}
	stream, err := k.js.Stream(ctx, info.Config.Name)
	if err != nil {
		return q, err
	}
	if info.Config.Name == queueserver.ContentStream {
		items, err := stream.Info(ctx, jetstream.WithSubjectFilter(queueserver.ContentItems))
		if err == nil {
			q.Waiting = uint64(len(items.State.Subjects))
		}
		return q, err
	}
	if !queuestore.IsQueue(info.Config) {
		return q, nil // a dead letter stream, or one that Fairlead did not create
	}
	readers, err := queuestore.Readers(ctx, stream)
	if err != nil {
		return q, err
	}
	if len(readers) == 0 {
		if info.State.Msgs > 0 {
			q.UnreadSince = info.State.FirstTime
		}
		return q, nil
	}
	q.Waiting = 0
	settled := readers[0].AckFloor.Stream
	for _, r := range readers {
		q.Readers = append(q.Readers, queueserver.Reader{Name: r.Name, Waiting: queuestore.Backlog(r)})
		q.Waiting, settled = max(q.Waiting, queuestore.Backlog(r)), min(settled, r.AckFloor.Stream)
	}
	if settled < info.State.FirstSeq {
		return q, nil
	}
	keep := k.quota.retention(info.Config)
	first, err := firstSince(ctx, stream, info.State.FirstSeq, settled+1, now.Add(-keep))
	if err != nil || first == info.State.FirstSeq {
		return q, err
	}
	// A skipped message counts as settled, and a purge would hide the skip.
	if err := k.skips.check(ctx); err != nil && keep == retention {
		return q, err
	}
	if keep == retention { // space is not short
		first = min(first, k.skips.firstHeld(q.Name))
	}
	if first <= max(info.State.FirstSeq, 1) { // JetStream would treat 1 like 0, and purge everything
		return q, nil
	}
	if err := natsstore.Dir(k.settings.Dir).PreparePurge(q.Name); err != nil {
		return q, err
	}
	return q, stream.Purge(ctx, jetstream.WithPurgeSequence(first))
}

// firstSince returns the first sequence number in [first, end) whose message was stored no
// earlier than at, or end if there is none. Messages are ordered by time.
func firstSince(ctx context.Context, stream jetstream.Stream, first, end uint64, at time.Time) (uint64, error) {
	for first < end {
		middle := first + (end-first)/2
		m, err := stream.GetMsg(ctx, middle)
		switch {
		case errors.Is(err, jetstream.ErrMsgNotFound): // deleted manually
			first = middle + 1
		case err != nil:
			return 0, err
		case m.Time.Before(at):
			first = middle + 1
		default:
			end = middle
		}
	}
	return first, nil
}

// removeDeparted removes a server as soon as the ledger has dropped its node or its disk, provided that
// enough other servers are available for its queues.
func (k *janitor) removeDeparted(ctx context.Context) error {
	members := k.currentMembers()
	if len(k.settings.Routes) == 0 || len(members) == 0 {
		return nil
	}
	id := departed(otherServers(k.ns), members)
	if id == "" {
		return nil
	}
	request, err := json.Marshal(server.JSApiMetaServerRemoveRequest{Peer: id})
	if err != nil {
		return err
	}
	answer, err := k.admin.RequestWithContext(ctx, server.JSApiRemoveServer, request)
	if err != nil {
		return err
	}
	var reply server.JSApiMetaServerRemoveResponse
	if err := json.Unmarshal(answer.Data, &reply); err != nil {
		return err
	}
	if reply.Error != nil {
		return fmt.Errorf("%s", reply.Error.Description)
	}
	k.log.Warn("removed a former queue server; its replicas move to other servers", "server", id)
	return nil
}

// departed returns the peer ID of a server to remove, or "". A server that has just joined is online,
// although it may not be a member yet.
func departed(others []*server.PeerInfo, members []string) (id string) {
	online := 1 // this server
	for _, p := range others {
		isMember := slices.ContainsFunc(members, func(name string) bool { return natsstore.PeerID(name) == p.Peer })
		if !p.Offline {
			online++
		} else if !isMember {
			id = p.Peer
		}
	}
	if online < queueserver.FullReplicas {
		return ""
	}
	return id
}

// serverName resolves the name of a server that JetStream reports only by ID; see queueserver.PeerID.
func serverName(reported string, members []string) string {
	id, unnamed := natsstore.UnnamedPeer(reported)
	if !unnamed {
		return reported
	}
	for _, name := range members {
		if queueserver.PeerID(name) == id {
			return name
		}
	}
	return natsstore.AbsentNode
}
