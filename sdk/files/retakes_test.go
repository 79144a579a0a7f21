package files_test

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func TestFilesThatMissARetakeComeFirst(t *testing.T) {
	d := newDisk(t)
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		d.put(t, name, []byte(name))
	}
	race.Synctest(t, func(t *testing.T) {
		src, err := files.NewSource(files.Location{
			Protocol: "file", Directory: ".", SizeIs: sdk.Exact, Selection: files.Selection{Pattern: "*", Sort: "name"},
			Taking: files.PickupOptions{AfterDelivery: files.AfterKeep, RetakeInterval: sdk.Duration(time.Hour)},
		}, styledFolder{folder{d.dir}, both}, env(t))
		if err != nil {
			t.Fatal(err)
		}
		var read []string
		for _, count := range []int{2, 2, 5, 5} { // files read per interval
			items, err := src.List(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, item := range items[:count] {
				readItem(t, src, item)
				read = append(read, item.Context["file.name"])
			}
			time.Sleep(time.Hour)
		}
		if want := []string{"a", "b", "c", "d", "e", "a", "b", "c", "d", "a", "b", "c", "d", "e"}; !slices.Equal(read, want) {
			t.Errorf("read %q, want %q", read, want)
		}
	})
}
