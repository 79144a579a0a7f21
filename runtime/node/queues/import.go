package queues

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// importInterval is how often a pending import is checked.
const importInterval = 250 * time.Millisecond

// importState returns false while the ledger's replica is empty.
func (q *Queues) importState() (i queueserver.Import, known bool) {
	q.cfg.Ledger.View(func(s *pb.State) {
		record := s.GetQueueImport()
		i = queueserver.Import{Generation: record.GetGeneration(), Pending: ledger.IsImportingQueues(s), Node: record.GetNode()}
		i.Awaited = record.GetAwaited()
		known = s.GetIndex() > 0
	})
	i.Local = i.Pending && i.Node == q.cfg.File.Node.Name
	return i, known
}

// importRecord may return nil. The ledger never modifies a record in place.
func (q *Queues) importRecord() (record *pb.QueueImport) {
	q.cfg.Ledger.View(func(s *pb.State) { record = s.GetQueueImport() })
	return record
}

// finishImport opens the queues on all nodes once the streams are back.
func (q *Queues) finishImport(ctx context.Context, server *queueserver.Server) {
	for pause.For(ctx, importInterval) {
		i, known := q.importState()
		if known && !i.Pending {
			return
		}
		command := q.nextImportStep(i, server)
		if command == nil {
			continue
		}
		proposing, cancel := context.WithTimeout(ctx, manageTimeout)
		err := q.cfg.Peers.ProposeAndApply(proposing, command)
		cancel()
		if err != nil {
			q.cfg.Log.Debug("cannot record the progress of the queue import yet", "error", err)
		}
	}
}

// nextImportStep returns the command that this node has to propose, or nil.
func (q *Queues) nextImportStep(i queueserver.Import, server *queueserver.Server) *pb.Command {
	if !q.mayFinish(i) {
		return nil
	}
	if len(i.Awaited) > 0 {
		decide := &pb.DecideQueueImport{}
		switch server.Decide(i.Awaited) {
		case queueserver.Wait:
			return nil
		case queueserver.Rebuild:
			decide.Generation = rand.Text()
		case queueserver.Keep:
		}
		return &pb.Command{Kind: &pb.Command_DecideQueueImport{DecideQueueImport: decide}}
	}
	report := server.Status().Import
	if !report.Done {
		return nil
	}
	finish := &pb.FinishQueueImport{Lost: lostStreams(q.expectedStreams(), report.Streams)}
	return &pb.Command{Kind: &pb.Command_FinishQueueImport{FinishQueueImport: finish}}
}

// mayFinish reports whether this node imports the streams, or no member of the cluster does.
func (q *Queues) mayFinish(i queueserver.Import) bool {
	servers, err := q.cfg.Ledger.Servers()
	if err != nil || len(servers) == 0 {
		return false
	}
	hasImporter := slices.ContainsFunc(servers, func(s ledger.Server) bool { return s.Node == i.Node })
	return i.Local || !hasImporter
}

// expectedStreams returns the streams from before the restore or recovery.
func (q *Queues) expectedStreams() []string {
	if record := q.importRecord(); record.GetNode() != "" {
		return record.GetExpected()
	}
	// The backup had no queues, so only the deployment shows which there were.
	used := q.usage()
	names := slices.DeleteFunc(slices.Collect(maps.Keys(used.queues)), func(name string) bool { return queuestore.CheckName(name) != nil })
	for store := range used.batches {
		names = append(names, batchstore.StreamOf(store))
	}
	if d := q.deployment(); d != nil {
		for _, l := range d.ReceiveLocations {
			if l.Keep == config.KeepCluster {
				return append(names, queueserver.ContentStream)
			}
		}
	}
	return names
}

// lostStreams returns the expected streams that do not exist. A lost queue stands for its dead letters.
func lostStreams(expected, existing []string) (lost []string) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(expected))) {
		covered := name == queuestore.DeletionsStream || slices.Contains(lost, strings.TrimSuffix(name, queuestore.DeadSuffix))
		if !covered && !slices.Contains(existing, name) {
			lost = append(lost, name)
		}
	}
	return lost
}

// resets adds the streams that a recent import did not bring back to those that this node has detected.
func (q *Queues) resets(detected map[string]time.Time) map[string]time.Time {
	all := map[string]time.Time{}
	record := q.importRecord()
	if at := time.UnixMilli(record.GetFinishedAtMs()); time.Since(at) < queueserver.ResetReportedFor {
		for _, name := range record.GetLost() {
			all[name] = at
		}
	}
	maps.Copy(all, detected)
	return all
}

// rebuiltFrom returns the node whose replicas were the only source of a recent import, or "", and the import's time.
func (q *Queues) rebuiltFrom() (string, time.Time) {
	record := q.importRecord()
	at := time.UnixMilli(record.GetFinishedAtMs()).UTC()
	if record.GetSurvivor() == "" || time.Since(at) >= queueserver.ResetReportedFor {
		return "", time.Time{}
	}
	return record.GetSurvivor(), at
}
