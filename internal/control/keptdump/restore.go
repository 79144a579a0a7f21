package keptdump

import (
	"bufio"
	"io"

	"github.com/fairlead-io/fairlead/runtime/kept"
)

// Verify is [Read] that checks each item against its checksums.
func Verify(r *bufio.Reader) (Index, error) {
	return Read(r, func(_ Item, data io.Reader) error { return kept.Verify(data) })
}

// Restore is [Read] that adds the items of all nodes to one store.
func Restore(r *bufio.Reader, store *kept.Store) error {
	_, err := Read(r, func(item Item, data io.Reader) error {
		if err := store.Import(data); err != nil || item.Fate == "" {
			return err
		}
		return store.Confirm(item.Record, item.Key)
	})
	return err
}
