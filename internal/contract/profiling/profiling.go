// Package profiling collects pprof profiles from this process and from plugins. A profile holds
// stack traces and counts, but no function arguments or memory contents.
package profiling

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// CPU is the only kind of profile that has a duration.
	CPU = "cpu"
	// MaxDuration limits a CPU profile.
	MaxDuration = 2 * time.Minute
	// MaxBytes limits the size of a profile.
	MaxBytes = 16 << 20
)

// Kinds lists the available profiles.
var Kinds = []string{CPU, "heap", "allocs", "goroutine"}

// ErrBusy is returned while the process collects another profile.
var ErrBusy = errors.New("another profile of this process is in progress; retry when it has finished")

var collecting sync.Mutex

// Validate checks the arguments of [Collect].
func Validate(kind string, duration time.Duration) error {
	if !slices.Contains(Kinds, kind) {
		return fmt.Errorf("unknown profile %q; use one of %s", kind, strings.Join(Kinds, ", "))
	}
	if kind == CPU && (duration < time.Millisecond || duration > MaxDuration) {
		return fmt.Errorf("the duration of a CPU profile must be between 1ms and %v, got %v", MaxDuration, duration)
	}
	return nil
}

// Collect returns a profile of this process.
func Collect(ctx context.Context, kind string, duration time.Duration) ([]byte, error) {
	if err := Validate(kind, duration); err != nil {
		return nil, err
	}
	if !collecting.TryLock() {
		return nil, ErrBusy
	}
	defer collecting.Unlock()
	var out bytes.Buffer
	if err := write(ctx, &out, kind, duration); err != nil {
		return nil, fmt.Errorf("collect %s profile: %w", kind, err)
	}
	if out.Len() > MaxBytes {
		return nil, fmt.Errorf("the %s profile exceeds the limit of %d MiB", kind, MaxBytes>>20)
	}
	return out.Bytes(), nil
}

func write(ctx context.Context, out *bytes.Buffer, kind string, duration time.Duration) error {
	switch kind {
	case CPU:
		if err := pprof.StartCPUProfile(out); err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
		select {
		case <-time.After(duration):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	case "heap", "allocs":
		runtime.GC() // these profiles end at the last collection
	}
	return pprof.Lookup(kind).WriteTo(out, 0)
}
