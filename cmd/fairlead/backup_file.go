package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/control/keptdump"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/queue/queuedump"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// byteProgress counts the bytes written to it, for the progress line.
type byteProgress struct{ bytes atomic.Int64 }

func (p *byteProgress) Write(data []byte) (int, error) {
	p.bytes.Add(int64(len(data)))
	return len(data), nil
}

func (p *byteProgress) text(context.Context) string {
	return fmt.Sprintf("%.1f MiB", float64(p.bytes.Load())/(1<<20))
}

// writerFunc adapts a function to io.Writer.
type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(data []byte) (int, error) { return f(data) }

// backupFile is an encrypted backup. A restore verifies it first, so that it changes nothing unless
// the whole file is intact.
type backupFile struct {
	file       *os.File
	temporary  bool
	passphrase string
	progress   byteProgress
}

// openBackupFile copies a pipe to a temporary file.
func openBackupFile(path string) (*backupFile, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
		return &backupFile{file: file}, nil
	}
	defer file.Close()
	f := &backupFile{temporary: true}
	if f.file, err = os.CreateTemp("", "fairlead-restore-*.age"); err != nil {
		return nil, err
	}
	if _, err := io.Copy(f.file, file); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func (f *backupFile) Close() error {
	if f.temporary {
		defer os.Remove(f.file.Name())
	}
	return f.file.Close()
}

// plaintext reads the file from its start, until ctx is done.
func (f *backupFile) plaintext(ctx context.Context) (io.Reader, error) {
	if _, err := f.file.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	f.progress.bytes.Store(0)
	interrupt := writerFunc(func(data []byte) (int, error) { return len(data), ctx.Err() })
	return secrets.OpenStream(f.passphrase, io.TeeReader(f.file, io.MultiWriter(interrupt, &f.progress)))
}

// afterQueues reads the file up to the end of the queues' dump.
func (f *backupFile) afterQueues(ctx context.Context) (*queuedump.Manifest, *bufio.Reader, error) {
	plain, err := f.plaintext(ctx)
	if err != nil {
		return nil, nil, err
	}
	r := bufio.NewReader(plain)
	manifest, err := queuedump.Read(r, func(queuedump.Message) error { return nil })
	return manifest, r, asDamage(ctx, err)
}

// dumps describes the parts of a backup that are not held in memory.
type dumps struct {
	manifest *queuedump.Manifest // nil if the backup has no queues
	content  keptdump.Index
	journal  *journalpb.Summary
}

// verify reads the whole file. It returns what the dumps contain, and the rest of the backup.
func (f *backupFile) verify(ctx context.Context) (d dumps, rest []byte, err error) {
	var r *bufio.Reader
	if d.manifest, r, err = f.afterQueues(ctx); err != nil {
		return d, nil, err
	}
	if d.content, err = keptdump.Verify(r); err == nil {
		d.journal, err = journal.Verify(journal.DumpReader(r))
	}
	if err == nil {
		rest, err = io.ReadAll(r)
	}
	return d, rest, asDamage(ctx, err)
}

func asDamage(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("the file is damaged or truncated: %w", err)
}
