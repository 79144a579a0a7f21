package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuedump"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// dumpReplicas exports the replicas of a cluster that no longer exists. A temporary standalone
// server opens them, because it needs no quorum.
func dumpReplicas(ctx context.Context, from queueserver.Storage, to queuedump.Dir, log *slog.Logger) (*queuedump.Manifest, error) {
	names, err := from.Streams()
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		// A replica without a configuration was still being created. The node reports it as lost.
		if err := natsstore.Dir(from).MakeStandalone(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("open the replica in %s: %w", from.StreamDir(name), err)
		}
	}
	q, err := serve(queueserver.Settings{
		Name: "survivor", Dir: string(from), MaxBytes: -1, User: "export", Password: rand.Text(),
		Import: queueserver.Import{Pending: true}, // keeps the janitor from deleting anything
	}, log)
	if err != nil {
		return nil, err
	}
	defer q.close()

	r, w := io.Pipe()
	var exporting sync.WaitGroup
	defer exporting.Wait()
	defer r.Close()
	exporting.Go(func() { w.CloseWithError(exportAll(ctx, q, w)) })
	if err := to.Unpack(r); err != nil {
		return nil, err
	}
	return to.Manifest()
}

func exportAll(ctx context.Context, q *queues, w io.Writer) error {
	manifest, err := queuedump.NewExporter(q.janitor.js, w).Cut(ctx)
	if err != nil {
		return err
	}
	if len(manifest.Unavailable) > 0 {
		return fmt.Errorf("read the replicas in %s: %v", q.settings.Dir, manifest.Unavailable)
	}
	for _, s := range manifest.Streams {
		q.log.Warn(describeEnd(s))
	}
	return manifest.Write(w)
}

// describeEnd tells an operator from which point on to look for lost messages. A replica cannot know
// what the other servers stored after it fell behind.
func describeEnd(s queuedump.Stream) string {
	text := fmt.Sprintf("rebuilding queue %s from a replica that ends at message %d", s.Config.Name, s.State.LastSeq)
	if s.State.LastTime.Unix() > 0 {
		text += ", stored at " + s.State.LastTime.UTC().Format(time.RFC3339)
	}
	return text + "; any later messages are lost"
}
