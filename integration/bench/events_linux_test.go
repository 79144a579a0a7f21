package bench

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// countEvents counts how often the processes, and any that they start, pass the kernel's tracepoints
// until the benchmark ends. It works for any program.
func countEvents(b *testing.B, pids []int, tracepoints ...string) (total func() int64, err error) {
	var counters []int
	b.Cleanup(func() {
		for _, fd := range counters {
			unix.Close(fd)
		}
	})
	for _, name := range tracepoints {
		text, err := os.ReadFile("/sys/kernel/tracing/events/" + name + "/id")
		if err != nil {
			return nil, fmt.Errorf("%w; run as root, with tracefs mounted", err)
		}
		event := unix.PerfEventAttr{Type: unix.PERF_TYPE_TRACEPOINT, Bits: unix.PerfBitInherit}
		if event.Config, err = strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err != nil {
			return nil, err
		}
		for _, pid := range pids {
			threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
			for _, thread := range threads {
				id, _ := strconv.Atoi(thread.Name())
				fd, err := unix.PerfEventOpen(&event, id, -1, -1, unix.PERF_FLAG_FD_CLOEXEC)
				if err == nil {
					counters = append(counters, fd)
				} else if !errors.Is(err, unix.ESRCH) {
					return nil, fmt.Errorf("perf_event_open: %w", err)
				}
			}
		}
	}
	return func() (sum int64) {
		var value [8]byte
		for _, fd := range counters {
			if _, err := unix.Read(fd, value[:]); err != nil {
				b.Fatalf("read an event counter: %v", err)
			}
			sum += int64(binary.NativeEndian.Uint64(value[:]))
		}
		return sum
	}, nil
}
