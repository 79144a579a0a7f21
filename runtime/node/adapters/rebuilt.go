package adapters

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// rebuiltEvery is how often the node checks for rebuilt binaries. A binary is loaded once it is
// unchanged between two checks.
const rebuiltEvery = 500 * time.Millisecond

// FollowRebuilt reloads binaries that change while the node runs, until ctx is done. The
// affected groups finish their work in flight and restart, as after a deployment. pinned returns
// the adapters whose checksums the deployment pins.
func (b *Binaries) FollowRebuilt(ctx context.Context, pinned func() map[string]config.AdapterPin) {
	taken, last := "", "" // a binary may have changed since the scan at startup
	pause.Every(ctx, rebuiltEvery, func() {
		now := filesIn(b.dirs)
		if now == last && now != taken {
			b.reload(ctx, pinned())
			taken = now
		}
		last = now
	})
}

// filesIn returns a fingerprint of the adapter files: their names, sizes and modification times.
func filesIn(dirs []string) string {
	var all []string
	for _, dir := range dirs {
		paths, _ := filepath.Glob(filepath.Join(dir, handler.Prefix+"*")) // an unreadable directory has none
		for _, path := range paths {
			if info, err := os.Stat(path); err == nil {
				all = append(all, fmt.Sprint(path, info.Size(), info.ModTime().UnixNano()))
			}
		}
	}
	return strings.Join(all, "\n")
}

// reload replaces the binaries that have changed and are usable. An unusable one is listed after
// the previous build, so that its author sees the error. Pending adapters stay pending.
func (b *Binaries) reload(ctx context.Context, pins map[string]config.AdapterPin) {
	pendingPaths := map[string]bool{}
	for _, a := range b.selectPending(adapterinfo.All) {
		pendingPaths[a.path] = true
	}
	scanned := handler.ScanFunc(ctx, b.dirs, b.log, func(file handler.Binary) bool { return !pendingPaths[file.Path] })

	b.mu.Lock()
	defer b.mu.Unlock()
	// An adapter that was pending may have failed to load during the scan.
	known := slices.DeleteFunc(slices.Clone(b.found), func(k handler.Binary) bool { return k.Err != nil && !pendingPaths[k.Path] })
	changed := len(known) < len(b.found)
	for _, found := range scanned {
		i := slices.IndexFunc(known, func(k handler.Binary) bool { return k.Name == found.Name })
		if i >= 0 && known[i].SHA256 == found.SHA256 {
			continue
		}
		_, pinned := pins[found.Name]
		switch {
		case found.Err != nil:
			b.log.Warn("rebuilt adapter cannot be used; keeping the previous build", "path", found.Path, "error", found.Err)
			known = append(known, found)
			changed = true
			continue
		case pinned:
			b.log.Warn("ignoring rebuilt adapter: the deployment pins its checksum", "path", found.Path)
			continue
		case i < 0:
			known = append(known, found)
		default:
			known[i] = found
		}
		changed = true
		delete(b.pending, found.Name) // an earlier directory now has an adapter of that name
		b.log.Info("loaded rebuilt adapter", "adapter", found.Name, "version", found.Version, "sha256", found.SHA256)
	}
	if changed {
		b.found = known
		b.announceLocked()
	}
}
