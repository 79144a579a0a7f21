//go:build unix && !linux

package bootclock

import "golang.org/x/sys/unix"

// Now returns the machine's monotonic time, which is the closest thing to a boot clock that all
// processes share on this system. It may not include time spent in suspend.
func Now() Time {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		panic("bootclock: CLOCK_MONOTONIC: " + err.Error())
	}
	return Time(ts.Nano())
}
