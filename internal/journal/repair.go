package journal

import (
	"bufio"
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

const (
	// A node asks its peers after each change of what it lacks, which it checks every checkInterval, and
	// otherwise every askInterval.
	checkInterval = time.Second
	askInterval   = 15 * time.Second
	// copyTimeout limits one call. The next continues where it has stopped.
	copyTimeout = 2 * time.Minute
	chunkBytes  = 256 << 10
)

// Cluster is what a node needs to copy from its peers.
type Cluster struct {
	// Applied returns the last entry that this node's ledger reflects.
	Applied func() Position
	// Peers returns the other nodes that are running.
	Peers func() []string
	Dial  func(node string) (grpc.ClientConnInterface, error)
}

// Repair copies the entries that the store lacks from the other nodes, until ctx is done.
func (s *Store) Repair(ctx context.Context, c Cluster) {
	var asked time.Time
	var peers []string
	var starts []Position
	for pause.For(ctx, checkInterval) {
		nowPeers, nowStarts := c.Peers(), s.starts()
		unchanged := slices.Equal(peers, nowPeers) && slices.Equal(starts, nowStarts)
		if c.Applied().Cluster == "" || unchanged && time.Since(asked) < askInterval {
			continue
		}
		if !slices.Equal(peers, nowPeers) || len(starts) != len(nowStarts) {
			s.noteChange()
		}
		peers, starts = nowPeers, nowStarts
		for _, peer := range peers {
			if err := s.copyFrom(ctx, c, peer); err != nil {
				s.cfg.Log.Debug("cannot copy the journal", "from", peer, "error", err)
			}
		}
		asked = time.Now()
	}
}

func (s *Store) noteChange() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changedAt = time.Now()
}

// entriesAfter returns the later entries of a cluster.
func entriesAfter(p Position) Spans {
	return Spans{{Cluster: p.Cluster, After: p.Index, Through: math.MaxUint64}}
}

// starts returns where each span begins.
func (s *Store) starts() (starts []Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, span := range s.spansLocked() {
		starts = append(starts, Position{span.Cluster, span.After})
	}
	return starts
}

func (s *Store) copyFrom(ctx context.Context, c Cluster, peer string) error {
	conn, err := c.Dial(peer)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	applied := c.Applied()
	stats := s.Stats()
	// The ledger is about to add the later entries itself.
	coming := entriesAfter(applied)
	wanted := &journalpb.Wanted{Except: Join(stats.Spans, coming), SinceMs: stats.wantsSince()}
	stream, err := journalpb.NewJournalClient(conn).Copy(ctx, wanted)
	if err != nil {
		return err
	}
	next := func() ([]byte, error) {
		chunk, err := stream.Recv()
		if held := chunk.GetHeld(); held != nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.peers[peer] = held.GetSpans()
		}
		return chunk.GetData(), err
	}
	return s.importWhile(&chunkReader{next: next}, coming, func(span *journalpb.Span) bool {
		return ledger.SameOrigin(span.Cluster, applied.Cluster) && span.EndMs >= s.Stats().wantsSince()
	})
}

// wantsSince returns the time before which the store would only delete entries again.
func (s Stats) wantsSince() int64 {
	since := time.Now().Add(-s.MaxAge).UnixMilli()
	if start, _ := timesOf(s.Spans); s.Bytes > fullAt(s.Limit) {
		return max(since, start+Slack.Milliseconds())
	}
	return since
}

type chunkReader struct {
	next func() ([]byte, error)
	rest []byte
}

func (r *chunkReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		chunk, err := r.next()
		if err != nil {
			return 0, err
		}
		r.rest = chunk
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// Server serves a store to the other nodes.
type Server struct {
	journalpb.UnimplementedJournalServer
	Store *Store
}

// Copy implements journalpb.JournalServer.
func (s Server) Copy(wanted *journalpb.Wanted, stream grpc.ServerStreamingServer[journalpb.Chunk]) error {
	r := s.Store.Reader()
	if err := stream.Send(&journalpb.Chunk{Held: &journalpb.Summary{Spans: r.Spans()}}); err != nil {
		return err
	}
	w := bufio.NewWriterSize(chunkWriter{stream}, chunkBytes)
	err := r.Export(stream.Context(), w, wanted)
	return cmp.Or(w.Flush(), err)
}

type chunkWriter struct {
	stream grpc.ServerStreamingServer[journalpb.Chunk]
}

func (w chunkWriter) Write(p []byte) (int, error) {
	for chunk := range slices.Chunk(p, chunkBytes) {
		if err := w.stream.Send(&journalpb.Chunk{Data: slices.Clone(chunk)}); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}
