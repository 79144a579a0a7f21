package split

import (
	"runtime"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestAHugeRecordIsNotHeldInMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("writes 128 MiB")
	}
	const size = 16 << 20
	filler := strings.Repeat("x", 4096)
	for _, f := range []largeFile{
		{"xml", "<r><a>", "<b>" + filler + "</b>", "</a></r>"},
		{"json", `["`, filler, `"]`},
		{"lines", "", filler, "\n"},
		{"x12", isa + gs + "ST*850*1~", "MSG*" + filler + "~", "SE*4098*1~" + x12End},
	} {
		path := f.write(t, size/len(filler))
		s, err := steptest.Open(t, Step(), steptest.Config{With: with{"format": f.format}})
		if err != nil {
			t.Fatal(err)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		written, err := s.RunFile(t.Context(), path)
		runtime.ReadMemStats(&after)
		if err != nil || written < size {
			t.Errorf("%s: got %d bytes, %v", f.format, written, err)
		}
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > size/3 {
			t.Errorf("%s: allocated %d bytes for a record of %d", f.format, allocated, size)
		}
	}
}
