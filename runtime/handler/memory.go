package handler

import (
	"fmt"
	"slices"
	"time"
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
	if err := h.spec.overMemory(h.PID()); err != nil {
		h.end(err)
	}
}

// enforceMemory is checkMemory for a process without a Handler. It returns when the process has
// exited or has been killed.
func (s *Spec) enforceMemory(p *Prepared) {
	inst := p.inst
	tick := time.NewTicker(leaseCheckInterval)
	defer tick.Stop()
	for {
		select {
		case <-inst.proc.exited:
			return
		case <-inst.closed:
			return
		case <-tick.C:
		}
		if err := s.overMemory(inst.proc.pid()); err != nil {
			s.Log.Warn("killing the adapter process", "pid", inst.proc.pid(), "reason", err.Error())
			p.overMemory.Store(&err)
			inst.proc.kill()
			return
		}
	}
}

// overMemory returns an error if a process exceeds the memory limit.
func (s *Spec) overMemory(pid int) error {
	if s.Memory <= 0 {
		return nil
	}
	// An error means that the process has ended.
	if taken, err := memoryOf(pid); err == nil && taken > s.Memory {
		return fmt.Errorf("%w: using %d MiB, but hosts.%s.limits.memory is %d MiB", ErrMemory, taken>>20, s.Host, s.Memory>>20)
	}
	return nil
}
