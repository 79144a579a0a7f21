package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/keptdump"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// restoreJournal adds the backup's journal to any that the data directory has.
func (b backup) restoreJournal(ctx context.Context, dataDir string) error {
	if b.journal == nil {
		return nil
	}
	_, r, err := b.file.afterQueues(ctx)
	if err != nil {
		return err
	}
	if _, err := keptdump.Read(r, func(keptdump.Item, io.Reader) error { return nil }); err != nil {
		return err
	}
	store, err := journal.Open(journal.Config{Dir: journal.DirIn(dataDir)})
	if err != nil {
		return err
	}
	store.SetCluster(b.state.GetClusterId())
	if err := errors.Join(store.Import(journal.DumpReader(r)), store.Close(ctx)); err != nil {
		return fmt.Errorf("restore the journal: %w", err)
	}
	return nil
}

func (b backup) receiptsSince() *time.Time { return api.Time(journal.ReceiptsSince(b.journal)) }

// journalFact describes how far back a journal reaches. since is nil if there is none.
func journalFact(since *time.Time) fact {
	if since == nil {
		return fact{"journal", "not included"}
	}
	return fact{"journal", "back to " + since.Format(time.RFC3339)}
}
