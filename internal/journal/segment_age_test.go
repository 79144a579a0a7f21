package journal

import (
	"path/filepath"
	"testing"
)

// Retention deletes whole segments, so even a small segment must end.
func TestSegmentEndsAfterADay(t *testing.T) {
	const hour = 60 // entries
	dir := t.TempDir()
	s := open(t, dir)
	for _, step := range []struct {
		first, last uint64
		want        int
	}{{1, hour, 1}, {hour + 1, 23 * hour, 1}, {23*hour + 1, 25 * hour, 2}} {
		add(t, s, step.first, step.last)
		if files, err := filepath.Glob(filepath.Join(dir, "*"+segmentSuffix)); err != nil || len(files) != step.want {
			t.Errorf("after %d hours: got %q, %v; want %d segments", step.last/hour, files, err, step.want)
		}
	}
}
