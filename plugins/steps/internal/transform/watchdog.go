package transform

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"
)

const checkInterval = 20 * time.Millisecond

var noOffset json.Number

// watchdog ends a worker that exceeds a limit or has lost its plugin. Unlike a context, it also
// interrupts a single slow jq function.
type watchdog struct {
	setup    setup
	parent   int
	baseline int64 // memory with the program and the tables loaded
	ticker   *time.Ticker
	// Time is counted in ticks, so that a paused machine does not fail a message.
	record, ticks atomic.Int64
	offset        atomic.Pointer[json.Number] // see records.offset
}

func startWatchdog(c setup, parent int) (*watchdog, error) {
	d := &watchdog{setup: c, parent: parent, ticker: time.NewTicker(checkInterval)}
	d.pause()
	if _, d.baseline = memoryUse(); d.baseline > c.MaxMemory/2 {
		return nil, fmt.Errorf("the program and its tables take %d MiB; raise max_memory to more than twice that", d.baseline>>20)
	}
	debug.SetGCPercent(300)
	debug.SetMemoryLimit(c.MaxMemory / 4 * 3) // collect garbage before it counts
	go d.watch()
	// The operating system stops a large allocation between two checks. Its limit is higher, because
	// it also counts memory that is only reserved.
	return d, limitAllocation(2*c.MaxMemory + 128<<20)
}

func (d *watchdog) pause() { d.ticker.Stop() }

func (d *watchdog) resume() {
	d.startRecord(0)
	d.ticker.Reset(checkInterval)
}

// startRecord restarts the clock. The number is 0 for a whole document.
func (d *watchdog) startRecord(number int64) {
	d.record.Store(number)
	d.offset.Store(&noOffset)
	d.ticks.Store(0)
}

func (d *watchdog) hasGrown() bool {
	_, peak := memoryUse()
	return peak > 4*d.baseline+32<<20 || peak > d.setup.MaxMemory/4*3
}

func (d *watchdog) watch() {
	for range d.ticker.C {
		switch used, _ := memoryUse(); {
		case used > d.setup.MaxMemory:
			d.exit(exitMemory)
		case time.Duration(d.ticks.Add(1)-1)*checkInterval > d.setup.RecordTimeout:
			d.exit(exitTimeout)
		case runtime.GOOS != "windows" && os.Getppid() != d.parent: // on Windows, the plugin's job covers this
			d.exit(1)
		}
	}
}

func (d *watchdog) exit(code int) {
	if number := d.record.Load(); number > 0 {
		fmt.Fprintln(os.Stderr, recordName(number, *d.offset.Load()))
	}
	os.Exit(code)
}

func memoryUse() (used, peak int64) {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	peak = int64(samples[0].Value.Uint64())
	return peak - int64(samples[1].Value.Uint64()), peak
}
