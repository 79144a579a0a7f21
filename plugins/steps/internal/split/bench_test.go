package split

import (
	"bufio"
	"cmp"
	"os"
	"path/filepath"
	"runtime"
	"runtime/metrics"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// largeFile describes a generated input: start, then record many times, then end.
type largeFile struct{ format, start, record, end string }

var largeXML = largeFile{"xml", `<Orders xmlns="urn:acme" xmlns:x="urn:x">`,
	"\n" + `<Order id="7">` + strings.Repeat("\n  "+`<Line n="1"><Sku>ABC-12345</Sku><Qty>12</Qty></Line>`, 18) + "</Order>", "</Orders>"}

func (f largeFile) write(t testing.TB, records int) string {
	file, err := os.Create(filepath.Join(t.TempDir(), "large"))
	if err != nil {
		t.Fatal(err)
	}
	w := bufio.NewWriterSize(file, 64<<10)
	w.WriteString(f.start)
	for range records {
		w.WriteString(f.record)
	}
	w.WriteString(f.end)
	if err := cmp.Or(w.Flush(), file.Close()); err != nil {
		t.Fatal(err)
	}
	return file.Name()
}

// peakHeap returns by how much the heap, including garbage, has grown at most while f ran.
func peakHeap(f func()) uint64 {
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	runtime.GC()
	metrics.Read(sample)
	before := sample[0].Value.Uint64()
	peak, done := before, make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for tick := time.Tick(5 * time.Millisecond); ; {
			select {
			case <-done:
				return
			case <-tick:
				metrics.Read(sample)
				peak = max(peak, sample[0].Value.Uint64())
			}
		}
	})
	f()
	close(done)
	wg.Wait()
	return peak - before
}

// BenchmarkLargeFile splits a file into parts of about 1 KiB, spools them and reads them back. The
// heap is that of the step and the engine together.
func BenchmarkLargeFile(b *testing.B) {
	for _, c := range []struct {
		size int
		largeFile
	}{
		{1 << 30, largeXML},
		{128 << 20, largeFile{"json", "[", `{"lines":[` + strings.Repeat(`{"n":1,"sku":"ABC-12345","qty":12},`, 29) + "{}]},\n", "{}]"}},
		{128 << 20, largeFile{"csv", "a,b\n", "1," + strings.Repeat("x", 1000) + "\n", ""}},
		{128 << 20, largeFile{"x12", "", wrapX12("ST*850*1~" + strings.Repeat("PO1*1*12*EA*9.95**VP*ABC-12345~", 30) + "SE*32*1~"), ""}},
	} {
		b.Run(c.format, func(b *testing.B) {
			path := c.write(b, c.size/len(c.record))
			s, err := steptest.Open(b, Step(), steptest.Config{With: with{"format": c.format}})
			if err != nil {
				b.Fatal(err)
			}
			b.SetBytes(int64(c.size))
			peak := peakHeap(func() {
				for b.Loop() {
					if size, err := s.RunFile(b.Context(), path); err != nil || size < int64(c.size)/10*9 {
						b.Fatalf("got %d of %d bytes, %v", size, c.size, err)
					}
				}
			})
			b.ReportMetric(float64(peak)/(1<<20), "peak-heap-MiB")
		})
	}
}
