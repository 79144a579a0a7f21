package natsstore

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// Salvage gives up the damaged parts of a store, so that a server can use the rest. It keeps the
// damaged files below aside. No server may be running. An interrupted call can be repeated.
func (d Dir) Salvage(ctx context.Context, damage []Damage, aside string) error {
	for _, one := range damage {
		path, kept := filepath.Join(d.Root(), one.File), filepath.Join(aside, one.File)
		err := os.MkdirAll(filepath.Dir(kept), 0o700)
		if err != nil {
			return err
		}
		_ = os.Link(path, kept) // fails for a missing file, or one that is kept already
		switch name := filepath.Base(path); {
		case filepath.Ext(name) == ".blk":
			err = salvageBlock(path)
		case name == "o.dat", strings.HasPrefix(name, "snap."): // without its position, a reader starts over
			err = remove(path)
		case strings.HasPrefix(name, "meta."): // the next client writes both files again, and finds the content
			dir := filepath.Dir(path)
			err = errors.Join(remove(filepath.Join(dir, "meta.sum")), remove(filepath.Join(dir, "meta.inf")))
		}
		if err != nil {
			return err
		}
		if stream := one.Stream(); stream != "" {
			if err := d.dropIndex(ctx, d.StreamDir(stream)); err != nil {
				return err
			}
		}
	}
	if err := d.unseal(); err != nil {
		return err
	}
	return remove(d.markFile())
}

// salvageBlock keeps a block's intact records. NATS would discard all that follow a damaged one.
func salvageBlock(path string) error {
	b, err := readBlock(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EIO) {
		return err
	}
	var intact []byte
	for s := range b.spans {
		if s.intact {
			intact = append(intact, b.data[s.start:s.end]...)
		}
	}
	if len(intact) == 0 {
		return remove(path)
	}
	return durable.Replace(path, intact)
}

// dropIndex makes NATS rebuild a stream's index. If only the index knows the last sequence number, a
// tombstone preserves it, because readers would skip a number that is used again.
func (d Dir) dropIndex(ctx context.Context, dir string) error {
	scan, err := d.ScanBlocks(ctx, dir, func(int) {})
	if err != nil {
		return err
	}
	indexed, _ := readIndex(dir)
	if len(scan.blocks) > 0 { // a crash before the next index must not report the same gaps again
		const zeroFields = 6 // precede the last sequence number in an index
		stub := binary.AppendUvarint(make([]byte, zeroFields), max(indexed.last, scan.Highest))
		if err := durable.Replace(oldIndexFile(dir), stub); err != nil {
			return err
		}
	}
	if indexed.last > scan.Highest && readConfig(dir).Replicas <= 1 {
		path := filepath.Join(dir, "msgs", fmt.Sprint(scan.lastBlock+1, ".blk"))
		if err := durable.Replace(path, tombstone(path, indexed.last, time.Now())); err != nil {
			return err
		}
	}
	return remove(indexFile(dir))
}
