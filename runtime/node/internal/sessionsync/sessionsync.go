// Package sessionsync copies the web console's sessions between members, so that a failover signs no
// user out. It does not use the ledger, because signing in and out must work without a quorum. Nodes
// only pull, so a caller cannot plant a session.
package sessionsync

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/internal/sessions"
	"github.com/fairlead-io/fairlead/runtime/node/internal/sessionsync/sessionpb"
)

// interval is the time between two rounds, and the timeout of each.
const interval = 2 * time.Second

// Server serves a node's sessions.
type Server struct {
	sessionpb.UnimplementedSessionsServer

	Sessions *sessions.Shared
}

// List implements [sessionpb.SessionsServer].
func (s Server) List(_ context.Context, request *sessionpb.Request) (*sessionpb.Reply, error) {
	revision, records := s.Sessions.Changed(request.GetRevision())
	reply := &sessionpb.Reply{Revision: revision}
	for _, r := range records {
		reply.Records = append(reply.Records, &sessionpb.Record{
			IdSha256: r.ID[:], TokenSha256: r.Token[:], KeySha256: r.Key[:], EndsMs: r.EndsMS, SignedOut: r.SignedOut,
		})
	}
	return reply, nil
}

// Follow merges the sessions of the members, given by name, into own until ctx is done.
func Follow(ctx context.Context, own *sessions.Shared, members func() map[string]grpc.ClientConnInterface) {
	sources := map[string]*source{}
	pause.Every(ctx, interval, func() {
		ctx, cancel := context.WithTimeout(ctx, interval)
		defer cancel()
		var pulls sync.WaitGroup
		for name, conn := range members() {
			if sources[name] == nil {
				sources[name] = &source{}
			}
			from := sources[name]
			pulls.Go(func() { own.Merge(time.Now(), from.pull(ctx, conn)...) })
		}
		pulls.Wait()
	})
}

type source struct{ revision string }

// pull returns nothing if the member is unchanged or unreachable.
func (s *source) pull(ctx context.Context, conn grpc.ClientConnInterface) (records []sessions.Record) {
	reply, err := sessionpb.NewSessionsClient(conn).List(ctx, &sessionpb.Request{Revision: s.revision})
	if err != nil {
		return nil
	}
	s.revision = reply.GetRevision()
	for _, r := range reply.GetRecords() {
		record := sessions.Record{EndsMS: r.GetEndsMs(), SignedOut: r.GetSignedOut()}
		copy(record.ID[:], r.GetIdSha256())
		copy(record.Token[:], r.GetTokenSha256())
		copy(record.Key[:], r.GetKeySha256())
		records = append(records, record)
	}
	return records
}
