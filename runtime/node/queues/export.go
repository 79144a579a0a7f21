package queues

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/queuedump"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

const (
	// maxCuts limits the attempts to record the ledger and the queues while no message moves.
	maxCuts = 4
	// serverWait is how long a backup waits for a queue server that is starting or electing a leader.
	serverWait = 10 * time.Second
)

// Exported describes the shortcomings of an export.
type Exported struct {
	// Missing describes the messages that are not in the dump.
	Missing []string
	// Inexact describes the messages that a restore may deliver twice.
	Inexact []string
}

// Export writes a dump of all streams, and calls snapshot at the moment that the dump describes.
// The last call counts. It does nothing if the cluster has no queues.
//
// A message is stored in a queue after its intent is committed, and leaves its source after its
// delivery is committed. So if no fate changes during the cut, the snapshot and the dump together
// are a state that a crash could have left, and the usual recovery applies.
func (q *Queues) Export(ctx context.Context, w io.Writer, snapshot func() error) (Exported, error) {
	if !q.mayHaveStreams() {
		return Exported{}, nil
	}
	js, err := q.connectForExport(ctx)
	if err != nil {
		return Exported{}, err
	}
	defer js.Conn().Close()
	exporter := queuedump.NewExporter(js, w)
	for attempt := 1; ; attempt++ {
		if err := exporter.CatchUp(ctx); err != nil {
			return Exported{}, err
		}
		manifest, exact, err := q.cut(ctx, exporter, snapshot)
		if err != nil {
			return Exported{}, err
		}
		if exact || attempt == maxCuts {
			return describeExport(manifest, exact), manifest.Write(w)
		}
	}
}

// mayHaveStreams is false if no node has a queue server, or the only one has never had a queue.
func (q *Queues) mayHaveStreams() bool {
	if q.importRecord().GetNode() != "" {
		return true
	}
	if q.server.Load() == nil {
		return len(q.peers()) > 0
	}
	usedHere := q.Problem() == "" || queueserver.StorageIn(q.cfg.File.Node.DataDir).WasUsed()
	return usedHere || len(q.peers()) > 1
}

func (q *Queues) connectForExport(ctx context.Context) (jetstream.JetStream, error) {
	if q.server.Load() == nil {
		return nil, errors.New("this node has no queue server; run the backup on a node that has one")
	}
	ctx, cancel := context.WithTimeout(ctx, serverWait)
	defer cancel()
	for problem := q.Problem(); problem != ""; problem = q.Problem() {
		if !pause.For(ctx, importInterval) {
			return nil, errors.New(problem)
		}
	}
	access, err := q.Access()
	if err != nil {
		return nil, err
	}
	conn, err := nats.Connect("nats://"+access.Address, nats.UserInfo(access.User, access.Password), nats.Timeout(manageTimeout))
	if err != nil {
		return nil, err
	}
	return jetstream.New(conn)
}

// cut reports whether the snapshot and the manifest describe the same moment. The snapshot comes
// first, so that even an inexact cut has every message that the ledger lists as delivered.
func (q *Queues) cut(ctx context.Context, exporter *queuedump.Exporter, snapshot func() error) (_ *queuedump.Manifest, exact bool, _ error) {
	q.pauseFates(ctx, &pb.PauseFates{})
	defer q.pauseFates(context.WithoutCancel(ctx), &pb.PauseFates{Resume: true})
	changed := q.cfg.Ledger.WatchFates()
	if err := snapshot(); err != nil {
		return nil, false, err
	}
	manifest, err := exporter.Cut(ctx)
	if err != nil {
		return nil, false, err
	}
	current := q.pauseFates(ctx, &pb.PauseFates{}) // again, to apply whatever was committed meanwhile
	return manifest, current && !changed(), nil
}

// pauseFates reports whether this replica has applied the request and all earlier entries.
func (q *Queues) pauseFates(ctx context.Context, request *pb.PauseFates) bool {
	ctx, cancel := context.WithTimeout(ctx, manageTimeout)
	defer cancel()
	return q.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_PauseFates{PauseFates: request}}) == nil
}

func describeExport(m *queuedump.Manifest, exact bool) (e Exported) {
	for _, name := range slices.Sorted(maps.Keys(m.Unavailable)) {
		e.Missing = append(e.Missing, fmt.Sprintf("Queue %s is not in the backup: %s", name, m.Unavailable[name]))
	}
	if !exact {
		e.Inexact = append(e.Inexact, "Deliveries could not be paused, so a restore may duplicate messages that entered a queue or batch at the end of the backup")
	}
	for _, s := range m.Streams {
		for _, r := range s.Readers {
			if r.Rewound {
				e.Inexact = append(e.Inexact, fmt.Sprintf("After a restore, reader %s of queue %s gets all messages from number %d on, including those that it has settled",
					r.Config.Durable, s.Config.Name, r.Delivered+1))
			}
		}
	}
	return e
}
