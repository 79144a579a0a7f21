package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/queuedump"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// importer brings the streams back after a restore or a recovery. No node admits clients meanwhile,
// so it can replace whatever an interrupted attempt has left.
type importer struct {
	js       jetstream.JetStream
	admin    *nats.Conn
	log      *slog.Logger
	settings atomic.Pointer[queueserver.Settings]
	report   atomic.Pointer[queueserver.ImportReport]
	imported int // number of finished streams
	cancel   context.CancelFunc
	task     sync.WaitGroup
}

func startImporter(js jetstream.JetStream, admin *nats.Conn, s queueserver.Settings, log *slog.Logger) *importer {
	ctx, cancel := context.WithCancel(context.Background())
	i := &importer{js: js, admin: admin, log: log, cancel: cancel}
	i.settings.Store(&s)
	i.report.Store(&queueserver.ImportReport{})
	i.task.Go(func() { i.run(ctx) })
	return i
}

func (i *importer) close() {
	i.cancel()
	i.task.Wait()
}

func (i *importer) run(ctx context.Context) {
	for i.settings.Load().Import.Pending {
		streams, err := i.attempt(ctx)
		report := queueserver.ImportReport{Done: err == nil, Streams: streams}
		if err != nil {
			report.Error = err.Error()
		}
		i.report.Store(&report)
		if !pause.For(ctx, reportInterval) {
			return
		}
	}
	i.report.Store(&queueserver.ImportReport{})
}

// attempt imports this node's streams, if it has any, and returns the names of all streams.
func (i *importer) attempt(ctx context.Context) ([]string, error) {
	if s := i.settings.Load(); s.Import.Local {
		if err := i.importAll(ctx, queueserver.Storage(s.Dir)); err != nil {
			return nil, err
		}
	}
	return queuestore.StreamNames(ctx, i.js)
}

func (i *importer) importAll(ctx context.Context, storage queueserver.Storage) error {
	manifest, err := storage.Dump().Manifest()
	if errors.Is(err, fs.ErrNotExist) {
		if !storage.Source().WasUsed() {
			return nil // already imported
		}
		i.progress("reading this node's replicas")
		manifest, err = dumpReplicas(ctx, storage.Source(), storage.Dump(), i.log)
	}
	if err != nil {
		return err
	}
	for _, s := range manifest.Streams[i.imported:] {
		i.progress(fmt.Sprintf("%d of %d streams are done", i.imported, len(manifest.Streams)))
		if !storage.Source().WasUsed() { // the dump is from a backup, not from surviving replicas
			queuestore.MarkRestored(&s.Config, s.State.LastSeq)
		}
		if err := i.importStream(ctx, storage.Dump(), s); err != nil {
			return fmt.Errorf("import %s: %w", s.Config.Name, err)
		}
		i.imported++
	}
	return storage.FinishImport()
}

func (i *importer) progress(text string) {
	i.report.Store(&queueserver.ImportReport{Progress: text, Error: i.report.Load().Error})
}

func (i *importer) importStream(ctx context.Context, dump queuedump.Dir, s queuedump.Stream) error {
	if err := i.js.DeleteStream(ctx, s.Config.Name); err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	s.Config.Replicas = i.settings.Load().Replicas
	if err := restoreStream(ctx, i.js.Conn(), dump, s); err != nil {
		return err
	}
	return awaitRestored(ctx, i.js, i.admin, s)
}
