package files

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// retakeOrder keeps retake_interval from starving files. If reading all files takes longer than the
// interval, each interval would start with the same files, and the last ones would never be read.
type retakeOrder struct {
	mu sync.Mutex
	// readIn has the number of the interval in which each listed file was last read, by name.
	readIn map[string]int64
}

func intervalNumber(now time.Time, interval time.Duration) int64 {
	return now.UnixNano() / int64(interval)
}

func (o *retakeOrder) noteRead(name string, now time.Time, interval time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, listed := o.readIn[name]; listed {
		o.readIn[name] = intervalNumber(now, interval)
	}
}

// sort moves the files that missed the previous interval to the front, the longest overdue first.
func (o *retakeOrder) sort(files []listed, now time.Time, interval time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	readIn := make(map[string]int64, len(files))
	for _, f := range files {
		readIn[f.name] = o.readIn[f.name]
	}
	o.readIn = readIn
	previous := intervalNumber(now, interval) - 1
	slices.SortStableFunc(files, func(a, b listed) int {
		return cmp.Compare(min(readIn[a.name], previous), min(readIn[b.name], previous))
	})
}
