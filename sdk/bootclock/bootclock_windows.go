package bootclock

import "golang.org/x/sys/windows"

// Now returns the time since boot, including time spent in sleep, with a resolution of about 15ms.
func Now() Time { return Time(windows.DurationSinceBoot()) }
