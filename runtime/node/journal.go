package node

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/internal/applied"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
)

const (
	// witnessJournalAge is how long a witness keeps the journal. It may have the only copy of the
	// latest entries when a member is lost.
	witnessJournalAge = 7 * 24 * time.Hour
	// journalSyncTimeout is how long a snapshot waits for the journal's disk. Without snapshots the
	// ledger's log would grow, and backups would stop.
	journalSyncTimeout = 5 * time.Second
	// journalGrace is how long an operator has to undo a lower limit.
	journalGrace = 10 * time.Minute
)

// openJournal must precede the ledger, so that the journal closes after its last entry.
func (n *Node) openJournal(budget *datadir.Budget) (err error) {
	n.journal, err = journal.Open(journal.Config{Dir: journal.DirIn(n.cfg.File.Node.DataDir), Disk: budget, Grace: journalGrace, Log: n.log})
	if err != nil {
		return err
	}
	n.onStop(n.journal.Close)
	return nil
}

// journalRetention decodes only the journal's keys, so that another setting's error does not affect them.
func (n *Node) journalRetention(values config.ClusterValues) (journal.Retention, error) {
	values = maps.Clone(values)
	maps.DeleteFunc(values, func(key, _ string) bool { return !strings.HasPrefix(key, "journal.") })
	file, err := n.cfg.File.WithCluster(values)
	return journalLimits(file.Journal), err
}

func journalLimits(s config.JournalSection) journal.Retention {
	return journal.Retention{MaxAge: time.Duration(s.MaxAge), MaxBytes: s.MaxBytes}.WithDefaults()
}

// setJournalRetention is first called once the node has the cluster's current values.
func (n *Node) setJournalRetention(values config.ClusterValues) {
	r, err := n.journalRetention(values)
	if err != nil { // a default could delete what the setting keeps
		n.log.Error("cannot read the journal's settings; its limits are unchanged", "error", err)
		return
	}
	if n.cfg.File.Node.Role == "witness" {
		r.MaxAge = min(r.MaxAge, witnessJournalAge)
	}
	n.journal.SetRetention(r)
}

// CompleteJournal adds the entries in a stopped node's log to its journal. Call it before [ledger.Recover],
// which discards the log: a node that has crashed has its latest receipts only there.
func CompleteJournal(ctx context.Context, file *config.Node) error {
	const syncBytes = 4 << 20 // the store drops entries if too many wait for the disk
	store, err := journal.Open(journal.Config{Dir: journal.DirIn(file.Node.DataDir)})
	if err != nil {
		return err
	}
	var unsynced int
	var syncErr error
	err = ledger.Replay(file.Node.Name, file.Node.DataDir, func(e ledger.Entry) {
		entry := applied.JournalEntry(e)
		store.Add(entry)
		for _, record := range entry.Records {
			unsynced += len(record)
		}
		if unsynced > syncBytes {
			unsynced = 0
			syncErr = cmp.Or(syncErr, store.Sync(ctx))
		}
	})
	return errors.Join(cmp.Or(err, syncErr, store.Sync(ctx)), store.Close(ctx))
}

func (n *Node) addToJournal(e ledger.Entry) { n.journal.Add(applied.JournalEntry(e)) }

func (n *Node) syncJournal() {
	ctx, cancel := context.WithTimeout(context.Background(), journalSyncTimeout)
	defer cancel()
	if err := n.journal.Sync(ctx); err != nil {
		n.log.Warn("the journal is not on disk before a snapshot; after a crash, this node will need other nodes' copies", "error", err)
	}
}

func (n *Node) repairJournal(ctx context.Context) {
	n.journal.SetCluster(n.ledger.ClusterID())
	n.journal.Repair(ctx, journal.Cluster{
		Dial: n.connTo,
		Applied: func() (p journal.Position) {
			n.ledger.View(func(s *pb.State) { p = journal.Position{Cluster: s.GetClusterId(), Index: s.GetIndex()} })
			return p
		},
		Peers: func() (names []string) {
			for _, m := range n.membership.Members() {
				if m.State == membership.Alive && m.Name != n.name {
					names = append(names, m.Name)
				}
			}
			return names
		},
	})
}
