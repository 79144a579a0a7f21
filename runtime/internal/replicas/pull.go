package replicas

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// idleInterval is the delay after a replica has caught up. A lost node's history can lack the
	// steps of about this period.
	idleInterval = time.Second
	// batchInterval is the delay between batches. It limits catching up to 20 MiB/s.
	batchInterval = 50 * time.Millisecond
	batchTimeout  = 30 * time.Second
	// warnAfter is how long replication may fail before it is logged, and the interval between
	// the warnings.
	warnAfter = time.Minute
)

// Cluster is what a node needs to find and reach its predecessor.
type Cluster struct {
	Node    string
	Members func() []membership.Member
	Dial    func(node string) (grpc.ClientConnInterface, error)
}

// ring returns the live members in name order. Witnesses store no data about messages.
func (c Cluster) ring() (names []string) {
	for _, m := range c.Members() {
		if m.State == membership.Alive && m.Role != "witness" {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return names
}

// predecessor returns the member before node in the ring, or "" if there is none.
func predecessor(ring []string, node string) string {
	i := slices.Index(ring, node)
	if i < 0 || len(ring) < 2 {
		return ""
	}
	return ring[(i+len(ring)-1)%len(ring)]
}

// Run replicates the history of this node's predecessor until ctx is done.
func (s *Set) Run(ctx context.Context, c Cluster) {
	quietSince := time.Now()
	for delay := idleInterval; pause.For(ctx, delay); {
		ring := c.ring()
		origin := predecessor(ring, c.Node)
		copied, err := s.step(ctx, c, origin, ring)
		if delay = idleInterval; copied > 0 { // a batch also ends with its segment, so even a small one may not be the last
			delay = batchInterval
		}
		if err == nil {
			quietSince = time.Now()
		} else if time.Since(quietSince) >= warnAfter && ctx.Err() == nil {
			quietSince = time.Now()
			s.log.Warn("cannot replicate another node's message history; retrying", "of", origin, "error", err)
		}
	}
}

func (s *Set) step(ctx context.Context, c Cluster, origin string, ring []string) (copied int, err error) {
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	pruned := s.prune(ctx, origin, ring)
	if origin != "" {
		copied, err = s.pull(ctx, c, origin)
	}
	return copied, errors.Join(err, pruned)
}

// pull copies one batch and returns its size in bytes.
func (s *Set) pull(ctx context.Context, c Cluster, origin string) (int, error) {
	r, err := s.open(origin)
	if err != nil {
		return 0, err
	}
	if r.cursor == nil {
		last, err := r.store.LastCursor()
		if err != nil {
			return 0, err
		}
		r.cursor = &last
	}
	conn, err := c.Dial(origin)
	if err != nil {
		return 0, err
	}
	reply, err := peerpb.NewMessageHistoryClient(conn).ReadSteps(ctx, &peerpb.ReadStepsRequest{After: toWire(*r.cursor)})
	if err != nil {
		return 0, err
	}
	if batch := reply.GetBatch(); len(batch) > 0 {
		if err := r.store.AppendBatch(ctx, batch); err != nil {
			r.cursor = nil // a part of the batch may have been written
			return 0, err
		}
	}
	*r.cursor, r.updated = fromWire(reply.GetLast()), time.Now()
	return len(reply.GetBatch()), nil
}

// Serve answers another node's request for a batch of this node's own history.
func Serve(own *tracking.Store, r *peerpb.ReadStepsRequest) (*peerpb.ReadStepsReply, error) {
	batch, last, err := own.ReadBatch(fromWire(r.GetAfter()))
	if err != nil {
		return nil, status.Error(codes.Internal, err.Error())
	}
	return &peerpb.ReadStepsReply{Batch: batch, Last: toWire(last)}, nil
}

func toWire(c tracking.Cursor) *peerpb.StepCursor {
	return &peerpb.StepCursor{Message: []byte(c.Message), Checksum: c.Checksum, Segment: c.Segment, Offset: c.Offset}
}

func fromWire(c *peerpb.StepCursor) tracking.Cursor {
	return tracking.Cursor{Message: string(c.GetMessage()), Checksum: c.GetChecksum(), Segment: c.GetSegment(), Offset: c.GetOffset()}
}
