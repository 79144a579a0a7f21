package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

const (
	keepNote   = "The queues work only if most queue servers return with their data. Otherwise, run `fairlead cluster recover --queues rebuild`."
	importNote = "The queues are imported when the queue servers start, which takes a second node unless queue_server.servers is 1."
)

// queuePlan is what a restore or a recovery does with the embedded queues.
type queuePlan struct {
	record *pb.QueueImport // nil if the queue servers continue as they are
	queues []string
	notes  []string
}

func importPlan(node string, streams, missing []string) queuePlan {
	p := queuePlan{
		record: &pb.QueueImport{Generation: rand.Text(), Node: node, Expected: slices.Concat(streams, missing)},
		queues: withoutInternal(streams),
	}
	if lost := withoutInternal(missing); len(lost) > 0 {
		p.notes = append(p.notes, "This node has no copy of these queues, so an import leaves them empty: "+strings.Join(lost, ", ")+".")
	}
	return p
}

func withoutInternal(streams []string) []string {
	return slices.DeleteFunc(slices.Clone(streams), func(name string) bool {
		return name == queuestore.DeletionsStream || strings.HasSuffix(name, queuestore.DeadSuffix)
	})
}

// The values of `cluster recover --queues`.
const (
	queuesAuto    = "auto"
	queuesKeep    = "keep"
	queuesRebuild = "rebuild"
)

// recoveryPlan is survivorPlan for a node that still has its ledger.
func recoveryPlan(node string, found queueserver.Survivors, mode string, state ledger.OfflineState) queuePlan {
	found.Importing = found.Importing || state.PartialQueues // possibly on another node
	return survivorPlan(node, found, mode)
}

// survivorPlan continues with the queues on a node's disk.
func survivorPlan(node string, found queueserver.Survivors, mode string) queuePlan {
	if found.Standalone {
		return queuePlan{queues: withoutInternal(found.Streams)}
	}
	p := importPlan(node, found.Streams, found.Missing)
	if !found.FromBackup {
		p.record.Survivor = node
	}
	switch {
	case mode == queuesRebuild || found.Importing:
		p.notes = append(p.notes, "The queues are rebuilt from this node alone, and can lack the newest messages.", importNote)
	case mode == queuesKeep || len(found.Servers) == 0:
		// A finished record also ends the wait that an earlier recovery began.
		p.record = &pb.QueueImport{Generation: found.Generation, FinishedAtMs: time.Now().UnixMilli()}
		p.notes = []string{keepNote}
	default:
		p.record.Generation = found.Generation
		p.record.Awaited = found.Servers
		p.notes = append(p.notes,
			"Start the nodes that still have their queues before you join new ones. If most queue servers return, no message is lost.",
			"If you replace them instead, the queues are rebuilt from this node alone, and can lack the newest messages.")
	}
	return p
}

// restoreQueues prepares the data directory for the import of the queues.
func (b backup) restoreQueues(ctx context.Context, cfg *config.Node) (queuePlan, error) {
	storage := queueserver.StorageIn(cfg.Node.DataDir)
	found, err := storage.Survivors()
	hasQueues := len(found.Streams) > 0 && !found.FromBackup
	switch {
	case err != nil:
		return queuePlan{}, err
	case hasQueues && storage.Predates(b.manifest): // the backup's ledger lists the missing messages as delivered
		return queuePlan{}, &usageError{fmt.Errorf("the queues in %s are older than the backup's; move that directory aside first", storage)}
	case hasQueues: // only the ledger was lost, and these are newer
		p := survivorPlan(cfg.Node.Name, found, queuesAuto)
		p.notes = append(p.notes, "The queues in "+string(storage)+" were kept. To use the backup's instead, move that directory and raft aside, and restore again.")
		return p, nil
	case b.manifest == nil:
		return b.planWithoutQueues(cfg), nil
	}
	dump, err := b.file.plaintext(ctx)
	if err != nil {
		return queuePlan{}, err
	}
	var streams, missing []string
	for _, name := range b.manifest.Names() {
		if _, unavailable := b.manifest.Unavailable[name]; unavailable {
			missing = append(missing, name)
		} else {
			streams = append(streams, name)
		}
	}
	p := importPlan(cfg.Node.Name, streams, missing)
	if len(p.queues) > 0 {
		p.notes = append(p.notes, importNote,
			"Messages that left these queues after the backup are back in them, so all their messages are in doubt.")
	}
	return p, storage.Stage(dump)
}

// planWithoutQueues has the cluster report the queues that start empty.
func (b backup) planWithoutQueues(cfg *config.Node) queuePlan {
	p := queuePlan{notes: b.batchNotes()}
	if cfg.QueueServer.Enabled || b.settingsFor(cfg)[config.KeyQueueEnabled] == "true" {
		p.record = &pb.QueueImport{}
		p.notes = append(p.notes, "This backup contains no embedded queues. `fairlead status` names each queue that starts empty.")
	}
	return p
}
