package adapters

import (
	"context"
	"log/slog"
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
)

// Open finds the binaries in the directories, and loads them all.
//
// Deprecated: Use [Find] and [Binaries.Load].
func Open(ctx context.Context, dirs []string, log *slog.Logger) *Binaries {
	b := Find(dirs, nil, log)
	_ = b.Load(ctx, adapterinfo.All) // the caller can check ctx
	return b
}

// SaveCopies copies the usable binaries that are loaded. Call it once, before any binary is started.
//
// Deprecated: Pass the store to [Find].
func (b *Binaries) SaveCopies(store *bincopy.Store) {
	found := slices.Clone(b.List())
	saved := map[string]*savedAdapter{}
	for i, binary := range found {
		if binary.Err == nil {
			program := store.Save(binary.Path, binary.SHA256)
			found[i].Copy = program.Copy
			saved[binary.Name] = &savedAdapter{program: program}
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.found = found
	b.saved = saved
}
