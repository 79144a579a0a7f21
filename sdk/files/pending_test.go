package files_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func TestWaitingFilesKeepTheirPlaceInAnOrderedLocation(t *testing.T) {
	for _, after := range []string{files.AfterDelete, files.AfterKeep} {
		d := doneFolder{newDisk(t), t}
		d.upload(1, "0.pdf", "0-too-large.xml", "1.xml", "2.ok", "3.xml", "3.ok")
		d.put(t, "2.xml", []byte("young"))
		l := files.Location{Protocol: "file", Directory: ".", Taking: files.PickupOptions{AfterDelivery: after}}
		l.Selection = files.Selection{Pattern: "*.xml", DoneFile: "{{stem}}.ok", Sort: files.SortName, MaxSize: 10, MinAge: sdk.Duration(time.Hour)}
		e := env(t)
		e.Ordered = true
		src, err := files.NewSource(l, folder{d.dir}, e)
		if err != nil {
			t.Fatal(err)
		}
		check := func(want ...string) {
			t.Helper()
			var got []string
			for _, item := range d.list(src, 3) {
				got = append(got, fmt.Sprint(item.Context["file.name"], " ", item.Pending))
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s: listed %q, want %q", after, got, want)
			}
		}
		check("1.xml true", "2.xml true", "3.xml false")
		d.upload(1, "1.ok")
		check("1.xml false", "2.xml true", "3.xml false")
	}
}
