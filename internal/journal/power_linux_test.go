package journal

import (
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/disks"
)

func TestSyncedEntriesSurviveAPowerCut(t *testing.T) {
	disks.Each(t, func(t *testing.T, d *disks.Disk) {
		dir := filepath.Join(d.Dir, "journal")
		s := open(t, dir)
		add(t, s, 1, 10)
		add(t, s, 11, 20)
		d.Fail(t)
		closeStore(t, s)
		d.Cut(t)
		s = open(t, dir)
		wantMessages(t, s, names(1, 20))
		closeStore(t, s)
	})
}
