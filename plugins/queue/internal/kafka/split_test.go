package kafka

import (
	"bytes"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestSplitAtSeparators(t *testing.T) {
	for body, want := range map[string][]string{
		"": {""}, "a": {"a"}, "a\n": {"a"}, "a\nb": {"a", "b"}, "a\n\nb\n": {"a", "", "b"}, "\n": {""}, "\n\n": {"", ""},
		strings.Repeat("x\n", 2*allocChunk+1): slices.Repeat([]string{"x"}, 2*allocChunk+1),
	} {
		p := split(&mq.Message{ID: "id", Body: []byte(body)}, "orders", "\n")
		var got, ids []string
		for r := range p.records() {
			got, ids = append(got, string(r.Value)), append(ids, string(r.Headers[0].Value))
		}
		if !slices.Equal(got, want) || p.count != len(want) {
			t.Errorf("%.20q: got %d records %.60q and count %d, want %.60q", body, len(got), got, p.count, want)
		}
		if last := fmt.Sprintf("id/%d", len(want)); ids[0] != "id/1" || ids[len(ids)-1] != last {
			t.Errorf("%.20q: got IDs from %s to %s, want id/1 to %s", body, ids[0], ids[len(ids)-1], last)
		}
	}
}

func TestSplitAllocatesLazily(t *testing.T) {
	m := &mq.Message{ID: "id", Body: bytes.Repeat([]byte("\n"), MaxSplit)}
	if err := split(m, "orders", "\n").check(1000); !sdk.IsPermanent(err) {
		t.Errorf("%d records: got %v, want a permanent error", MaxSplit, err)
	}
	m.Body = m.Body[:maxRecords]
	p := split(m, "orders", "\n")
	if err := p.check(1000); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	n := 0
	for range p.records() {
		if n++; n == 10*allocChunk {
			break
		}
	}
	runtime.ReadMemStats(&after)
	if got := after.TotalAlloc - before.TotalAlloc; got > 10<<20 {
		t.Errorf("the first %d of %d records take %d bytes, want at most 10 MiB", n, p.count, got)
	}
}

func TestSplitRevisesInheritedHeaders(t *testing.T) {
	m := &mq.Message{ID: "m", Body: []byte("a\nb"), Headers: map[string]any{"ce_id": "e", "Content-Length": "3", "other": "x"}}
	var got string
	for r := range split(m, "t", "\n").records() {
		for _, h := range r.Headers {
			got += string(h.Value) + " "
		}
	}
	if want := "m/1 e/1 x m/2 e/2 x "; got != want {
		t.Errorf("got the headers %q, want %q", got, want)
	}
}
