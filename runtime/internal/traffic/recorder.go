package traffic

import (
	"sync"
	"time"
)

// Recorder collects counts on the message path. It has its own lock, so that queries and
// replication never delay a message. It implements exchange.TrafficRecorder.
type Recorder struct {
	pendingMu sync.Mutex
	pending   map[key]*counts
}

// Received counts a message that a location has picked up.
func (r *Recorder) Received(record string, size int64) {
	r.add(key{record: record}, counts{messages: 1, bytes: unsigned(size)})
}

// Completed records how long a location's message took to reach its last port.
func (r *Recorder) Completed(record string, latency time.Duration) {
	r.add(key{record: record}, timed(latency))
}

// LocationFailed counts a failed read.
func (r *Recorder) LocationFailed(record string) { r.add(key{record: record}, counts{failures: 1}) }

// MessageFailed counts a message that is suspended, refused, or sent to a failed_to port.
func (r *Recorder) MessageFailed(record string) {
	r.add(key{record: record}, counts{failures: 1, failed: 1})
}

// Sent counts a message that has arrived at a port.
func (r *Recorder) Sent(record, port string, size int64, latency time.Duration) {
	c := timed(latency)
	c.messages, c.bytes = 1, unsigned(size)
	r.add(key{port: port}, c)
	r.add(key{record, port}, counts{messages: 1})
}

// PortFailed counts a failed attempt.
func (r *Recorder) PortFailed(port string) { r.add(key{port: port}, counts{failures: 1}) }

func (r *Recorder) add(k key, c counts) {
	r.pendingMu.Lock()
	defer r.pendingMu.Unlock()
	sum := r.pending[k]
	if sum == nil {
		if r.pending == nil {
			r.pending = map[key]*counts{}
		}
		sum = &counts{}
		r.pending[k] = sum
	}
	sum.add(c)
}

// take returns the counts since the last call.
func (r *Recorder) take() map[key]*counts {
	r.pendingMu.Lock()
	defer r.pendingMu.Unlock()
	taken := r.pending
	r.pending = nil
	return taken
}

func timed(latency time.Duration) counts {
	us := unsigned(latency.Microseconds())
	return counts{latencies: 1, latencySum: us, latencyMax: us}
}

// unsigned treats an unknown size, or a time from a clock that is ahead, as zero.
func unsigned(n int64) uint64 {
	if n < 0 {
		return 0
	}
	return uint64(n)
}
