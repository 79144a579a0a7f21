// Package bootclock reads the clock used for leases. The clock never jumps, includes time spent
// in suspend (unlike Go's monotonic clock; see golang/go#24595), and is shared by all processes
// on a machine. Its values are meaningless on another machine or after a reboot.
package bootclock

import "time"

// Time is a reading of the boot clock, in nanoseconds.
type Time int64

// Add returns t+d.
func (t Time) Add(d time.Duration) Time { return t + Time(d) }

// Sub returns t-u.
func (t Time) Sub(u Time) time.Duration { return time.Duration(t - u) }
