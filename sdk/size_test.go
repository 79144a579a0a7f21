package sdk

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// inParts returns content with parts of these sizes.
func inParts(sizes ...int) *Content {
	if len(sizes) == 1 {
		return Body(io.NopCloser(bytes.NewReader(make([]byte, sizes[0]))))
	}
	return &Content{Parts: func(yield func(Part, error) bool) {
		for _, size := range sizes {
			if !yield(Part{Reader: bytes.NewReader(make([]byte, size))}, nil) {
				return
			}
		}
	}}
}

// Truncated or still-growing content looks like complete content. If it were delivered, the rest
// would be deleted from the source.
func TestSizeMismatchFailsRead(t *testing.T) {
	const spooled = 5000
	for _, c := range []struct {
		name   string
		size   int64
		sizeIs SizeKind
		parts  []int
		polled string // "ok", or the numbers in the error
		pushed string
	}{
		{"as listed", 7, Listed, []int{7}, "ok", "ok"},
		{"ends early", 1_000_000, Listed, []int{1000}, "1000 1000000", "1000 1000000"},
		{"ends early, in the spool", 1_000_000, Listed, []int{spooled}, "5000 1000000", "5000 1000000"},
		{"no content", 7, Listed, []int{0}, "0 7", "0 7"},
		{"has grown", 7, Listed, []int{8}, "8 7", "ok"},
		{"exceeds max_bytes", 7, Listed, []int{3 << 20}, "1048576 7", "1048576 7"},
		{"size not known", -1, Listed, []int{7}, "ok", "ok"},
		{"size not known, and exact", -1, Exact, []int{7}, "ok", "ok"},
		{"size never set", 0, Listed, []int{7}, "ok", "ok"},
		{"empty, and has grown", 0, Exact, []int{7}, "7 0", "7 0"},
		{"exact, has more", 7, Exact, []int{8}, "8 7", "8 7"},
		{"estimated, has less", 10, Estimated, []int{7}, "ok", "ok"},
		{"estimated, has more", 5, Estimated, []int{7}, "ok", "ok"},
		{"email split into parts", 100, Listed, []int{20, 30}, "ok", "ok"},
		{"parts of exact size", 50, Exact, []int{20, 30}, "ok", "ok"},
		{"the last part ends early", 50, Exact, []int{20, 29}, "49 50", "49 50"},
	} {
		t.Run(c.name, func(t *testing.T) {
			item := Item{Key: "a", Size: c.size, SizeIs: c.sizeIs}
			open := func(context.Context) (*Content, error) { return inParts(c.parts...), nil }
			f := listing()
			f.list = func(context.Context) ([]Item, error) { return []Item{item}, nil }
			f.open = func(ctx context.Context, _ Item) (*Content, error) { return open(ctx) }
			if got := reads(t, f.adapter()); got != c.polled {
				t.Errorf("polled: %q, want %q", got, c.polled)
			}
			p := &fakePushed{run: func(ctx context.Context, deliver Deliver) error {
				_, err := deliver(ctx, Delivery{Item: item, Open: open, Settle: func(context.Context, Verdict) error { return nil }})
				return err
			}}
			if got := reads(t, p.adapter()); got != c.pushed {
				t.Errorf("pushed: %q, want %q", got, c.pushed)
			}
		})
	}
}

// reads returns "ok" if item a can be read. Otherwise it returns the numbers in the error, which
// must be retryable.
func reads(t *testing.T, a Adapter) (got string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := newSide(t, a, 1, "in")
		r.lease(time.Hour)
		r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Take{Take: &adapterpb.Take{
			Location: "in", Key: "a", SpoolDir: t.TempDir(), InlineMax: 1024, MaxBytes: 1 << 20}}})
		synctest.Wait()
		failed := all(r, (*adapterpb.FromAdapter).GetReadFailed)
		switch contents := all(r, (*adapterpb.FromAdapter).GetContent); {
		case len(contents) == 1 && len(failed) == 0:
			got = "ok"
		case len(contents) == 0 && len(failed) == 1 && failed[0].GetError().GetKind() == adapterpb.Error_RETRYABLE:
			got = numbers(failed[0].GetError().GetText())
		default:
			got = fmt.Sprintf("%d contents, failures %v", len(contents), failed)
		}
		r.end()
	})
	return got
}

func numbers(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r < '0' || r > '9' }), " ")
}

// Streamed content must match the size announced at the start.
func TestEstimatedSizeIsNotStreamed(t *testing.T) {
	for sizeIs, want := range map[SizeKind]bool{Listed: true, Exact: true, Estimated: false} {
		synctest.Test(t, func(t *testing.T) {
			const size = 32 << 20
			f := listing()
			f.list = func(context.Context) ([]Item, error) { return []Item{{Key: "a", Size: size, SizeIs: sizeIs}}, nil }
			f.open = func(context.Context, Item) (*Content, error) { return inParts(size), nil }
			r := newSide(t, f.adapter(), 1, "in")
			r.lease(time.Hour)
			r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Take{Take: &adapterpb.Take{
				Location: "in", Key: "a", SpoolDir: t.TempDir(), InlineMax: 1024}}})
			synctest.Wait()
			if got := len(all(r, (*adapterpb.FromAdapter).GetReading)) > 0; got != want {
				t.Errorf("size kind %d: streamed %v, want %v", sizeIs, got, want)
			}
			r.end()
		})
	}
}
