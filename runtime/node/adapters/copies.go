package adapters

import (
	"context"
	"fmt"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
)

// savedAdapter is an adapter's installed file and its copy.
type savedAdapter struct {
	program bincopy.Program
	logOnce sync.Once
}

// CheckChanged returns an error if an adapter's file has changed and the loaded version no longer
// starts. Only starting it shows that: the copy may be missing, depend on files beside the
// original, or be blocked by the machine's policy. The error completes the sentence "node NAME ...".
func (b *Binaries) CheckChanged(ctx context.Context, adapter string) error {
	b.mu.Lock()
	saved := b.saved[adapter]
	b.mu.Unlock()
	if saved == nil || !saved.program.Changed() {
		return nil
	}
	binary := b.known(adapter)
	process, err := handler.Prepare(ctx, handler.PrepareSpec{Binary: binary})
	if err != nil {
		return fmt.Errorf("can no longer start adapter %s, because %s has changed and there is no working copy", adapter, binary.Path)
	}
	_ = process.Close() // it has no endpoint, so it is harmless even if it survives
	saved.logOnce.Do(func() {
		b.log.Info("adapter file has changed; the node uses the previous version until it restarts", "path", binary.Path)
	})
	return nil
}
