package bootclock

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Reading the kernel's boot clock takes a system call, and leases are checked several times per
// message. Go's clocks need no system call, so Now extrapolates from a recent sample. On resume,
// the kernel adds the suspended time to the boot clock and the wall clock in one step, but not
// to the monotonic clock. So as long as the offset between the wall and monotonic clocks is
// unchanged, the boot clock has advanced exactly as much as the monotonic clock.

const (
	// sampleAge is the maximum age of a sample used for extrapolation.
	sampleAge = 100 * time.Millisecond
	// accuracy is the maximum difference between Now and the kernel's boot clock. A clock that
	// is being slewed usually drifts by less than half of this within sampleAge.
	accuracy = 100 * time.Microsecond
)

// clock extrapolates the boot clock from its last sample.
type clock struct {
	boot func() Time
	// others reads Go's wall clock, in nanoseconds, and its monotonic clock at the same instant.
	others func() (wall int64, monotonic time.Duration)
	last   atomic.Pointer[sample]
}

// sample is a reading of all three clocks.
type sample struct {
	boot      Time
	wall      int64
	monotonic time.Duration
}

var (
	origin  = time.Now()
	machine = clock{boot: read, others: goClocks}
)

// Now returns the time since boot, accurate to 0.1ms.
func Now() Time { return machine.now() }

func (c *clock) now() Time {
	wall, monotonic := c.others()
	if s := c.last.Load(); s != nil {
		elapsed := monotonic - s.monotonic
		drift := time.Duration(wall-s.wall) - elapsed
		fresh := elapsed >= 0 && elapsed < sampleAge
		if fresh && drift.Abs() < accuracy {
			return s.boot.Add(elapsed)
		}
	}
	boot := c.boot()
	if _, after := c.others(); after-monotonic < accuracy { // otherwise the goroutine was preempted between the reads
		c.last.Store(&sample{boot: boot, wall: wall, monotonic: monotonic})
	}
	return boot
}

func goClocks() (wall int64, monotonic time.Duration) {
	now := time.Now()
	return now.UnixNano(), now.Sub(origin)
}

func read() Time {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts); err != nil {
		// Linux has supported this clock since 2.6.39, and leases are unsafe without it.
		panic("bootclock: CLOCK_BOOTTIME: " + err.Error())
	}
	return Time(ts.Nano())
}
