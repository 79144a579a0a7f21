package erasure

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/erasure/erasurepb"
	"github.com/fairlead-io/fairlead/runtime/internal/peererr"
)

const (
	// maxMessages keeps an erasure well below the size limit of a reply.
	maxMessages = 50_000
	// checkInterval is how soon a node asks one that has come up. It asks each again after fetchInterval.
	checkInterval = time.Second
	fetchInterval = 30 * time.Second
	fetchTimeout  = 5 * time.Second
	retryInterval = time.Minute
	// confirmTimeout limits the wait for a node's confirmation. The node continues after it.
	confirmTimeout = time.Minute
)

// Config configures a node's Service.
type Config struct {
	Node string
	List *List
	// Erase removes the listed messages' data from this node.
	Erase func(context.Context) error
	// Peers reports, for each other node that may store messages, whether it is up.
	Peers func() map[string]bool
	Dial  func(node string) (grpc.ClientConnInterface, error)
	// MaxAge returns the retention period of the history.
	MaxAge func() time.Duration
	Log    *slog.Logger
}

// Service spreads erasures and applies them. Safe for concurrent use.
type Service struct {
	erasurepb.UnimplementedErasuresServer

	cfg Config
	// applied holds the version of the list that this process has applied. Taking it out is the lock.
	applied chan int
}

// New returns a Service.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, applied: make(chan int, 1)}
	s.applied <- 0
	return s
}

// Run fetches and applies erasures until ctx is done.
func (s *Service) Run(ctx context.Context) {
	fetched := map[string]time.Time{}
	var failed time.Time
	for pause.For(ctx, checkInterval) {
		for node, up := range s.cfg.Peers() {
			if !up {
				delete(fetched, node)
			} else if time.Since(fetched[node]) >= fetchInterval {
				if err := s.fetch(ctx, node); err == nil || peererr.Answered(err) {
					fetched[node] = time.Now()
				}
			}
		}
		if time.Since(failed) < retryInterval {
			continue
		}
		if err := s.apply(ctx); err == nil {
			s.cfg.List.expire(time.Now())
		} else if ctx.Err() == nil {
			failed = time.Now()
			s.cfg.Log.Warn("cannot erase messages from the history; retrying", "error", err)
		}
	}
}

// fetch adds the erasures of another node.
func (s *Service) fetch(ctx context.Context, node string) error {
	conn, err := s.cfg.Dial(node)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	for {
		reply, err := erasurepb.NewErasuresClient(conn).Next(ctx, &erasurepb.NextRequest{Known: s.cfg.List.digests()})
		if err != nil || len(reply.GetErasure()) == 0 {
			return err
		}
		if err := s.cfg.List.add(reply.GetErasure()); err != nil {
			return err
		}
	}
}

// apply returns once this node has applied the erasures that it knew at the call.
func (s *Service) apply(ctx context.Context) error {
	var applied int
	select {
	case applied = <-s.applied:
		defer func() { s.applied <- applied }()
	case <-ctx.Done():
		return ctx.Err()
	}
	version := s.cfg.List.version()
	if version == applied {
		return nil
	}
	if err := s.cfg.Erase(ctx); err != nil {
		return err
	}
	applied = version
	return nil
}

// Add starts the erasure of messages. It continues even if this node restarts.
func (s *Service) Add(messages []string) error {
	// Twice the period leaves room for nodes that keep their history longer.
	expires := time.Now().Add(s.cfg.MaxAge()).Add(s.cfg.MaxAge()).Unix()
	for some := range slices.Chunk(messages, maxMessages) {
		data, err := proto.Marshal(&erasurepb.Erasure{Messages: some, Expires: expires})
		if err == nil {
			err = s.cfg.List.add(data)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Confirm has every node apply all erasures, and returns those that have not confirmed it.
func (s *Service) Confirm(ctx context.Context) []apitypes.UnconfirmedNode {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	peers := s.cfg.Peers()
	failures := map[string]error{}
	for node, up := range peers {
		if up { // this node may have missed the erasure that an operator is repeating
			failures[node] = s.fetch(ctx, node)
		}
	}
	nodes := append(slices.Sorted(maps.Keys(peers)), s.cfg.Node)
	all := make([]apitypes.UnconfirmedNode, len(nodes))
	var calls sync.WaitGroup
	for i, node := range nodes {
		all[i].Node = node
		switch {
		case node != s.cfg.Node && !peers[node]:
			all[i].Reason = "is down"
		case failures[node] != nil:
			all[i].Reason = describe(failures[node])
		default:
			calls.Go(func() { all[i].Reason = describe(s.syncOn(ctx, node)) })
		}
	}
	calls.Wait()
	return slices.DeleteFunc(all, func(n apitypes.UnconfirmedNode) bool { return n.Reason == "" })
}

func (s *Service) syncOn(ctx context.Context, node string) error {
	if node == s.cfg.Node {
		return s.apply(ctx)
	}
	conn, err := s.cfg.Dial(node)
	if err == nil {
		_, err = erasurepb.NewErasuresClient(conn).Sync(ctx, &erasurepb.SyncRequest{Caller: s.cfg.Node})
	}
	return err
}

// describe returns the words that follow a node's name, or "" for nil.
func describe(err error) string {
	s, fromCall := status.FromError(err)
	switch {
	case err == nil:
		return ""
	case s.Code() == codes.DeadlineExceeded, errors.Is(err, context.DeadlineExceeded):
		return "did not finish in time"
	case fromCall:
		return peererr.Describe(err)
	}
	return "has failed: " + err.Error()
}

// Next implements [erasurepb.ErasuresServer].
func (s *Service) Next(_ context.Context, r *erasurepb.NextRequest) (*erasurepb.NextReply, error) {
	data, err := s.cfg.List.next(r.GetKnown())
	return &erasurepb.NextReply{Erasure: data}, err
}

// Sync implements [erasurepb.ErasuresServer].
func (s *Service) Sync(ctx context.Context, r *erasurepb.SyncRequest) (*erasurepb.SyncReply, error) {
	if err := s.fetch(ctx, r.GetCaller()); err != nil {
		return nil, err
	}
	return &erasurepb.SyncReply{}, s.apply(ctx)
}
