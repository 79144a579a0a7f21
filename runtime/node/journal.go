package node

import (
	"context"
	"path/filepath"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/journal"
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
)

// openJournal must precede the ledger, so that the journal closes after its last entry.
func (n *Node) openJournal(budget *datadir.Budget) (err error) {
	n.journal, err = journal.Open(journal.Config{Dir: filepath.Join(n.cfg.File.Node.DataDir, "journal"), Disk: budget, Log: n.log})
	if err != nil {
		return err
	}
	n.onStop(n.journal.Close)
	return nil
}

func (n *Node) setJournalRetention() {
	var r journal.Retention
	if n.cfg.File.Node.Role == "witness" {
		r.MaxAge = witnessJournalAge
	}
	n.journal.SetRetention(r)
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
