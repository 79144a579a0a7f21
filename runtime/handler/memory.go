package handler

import (
	"fmt"
	"slices"
)

// limitMemory sets up the memory limit before the process starts.
func (s *Spec) limitMemory() error {
	if s.Memory <= 0 {
		return nil
	}
	if _, err := memoryOf(0); err != nil {
		return fmt.Errorf("adapter %s: cannot enforce hosts.%s.limits.memory on this node: %w; remove the limit, or use possible_owners to run the host on other nodes",
			s.Binary.Name, s.Host, err)
	}
	// Make Go's garbage collector work harder near the limit, leaving 10% for other memory.
	s.Env = append(slices.Clone(s.Env), fmt.Sprintf("GOMEMLIMIT=%d", s.Memory/10*9))
	return nil
}

// checkMemory kills the process if it exceeds its memory limit.
func (h *Handler) checkMemory() {
	if h.spec.Memory <= 0 {
		return
	}
	taken, err := memoryOf(h.PID())
	if err != nil {
		return // the process has ended
	}
	if taken > h.spec.Memory {
		h.end(fmt.Errorf("%w: using %d MiB, but hosts.%s.limits.memory is %d MiB", ErrMemory, taken>>20, h.spec.Host, h.spec.Memory>>20))
	}
}
