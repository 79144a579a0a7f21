package files_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// writeXML writes a.xml with a size, at the given second after minute 1.
func (d doneFolder) writeXML(second, size int) {
	d.t.Helper()
	d.put(d.t, "a.xml", make([]byte, size))
	at := time.Date(2020, 1, 1, 0, 1, second, 0, time.UTC)
	if err := os.Chtimes(filepath.Join(d.dir, "a.xml"), at, at); err != nil {
		d.t.Fatal(err)
	}
}

func keepFiles(l *files.Location) { l.Taking.Claim, l.Taking.AfterDelivery = false, files.AfterKeep }

func TestDoneFileDoesNotReleaseAnOverwrite(t *testing.T) {
	modes := map[string]func(*files.Location){"delete": withoutClaim, "keep": keepFiles, "claim": func(*files.Location) {}}
	for mode, edit := range modes {
		for name, c := range map[string]struct {
			polls, second, size int
			deleted, released   bool
		}{
			"while waiting":            {polls: 2, second: 30, size: 20},
			"same size":                {polls: 2, second: 30, size: 10},
			"older time":               {polls: 2, second: -30, size: 20},
			"deleted first":            {polls: 2, second: 30, size: 20, deleted: true},
			"listed once":              {polls: 1, second: 30, size: 20},
			"truncated immediately":    {polls: 1, second: 1, size: 5},
			"listed during the upload": {polls: 1, size: 20, released: true},
			"parallel upload":          {polls: 1, second: 1, size: 20, released: true},
			"cached time":              {polls: 2, size: 10, released: true},
		} {
			t.Run(mode+", "+name, func(t *testing.T) {
				race.Synctest(t, func(t *testing.T) {
					d := doneFolder{newDisk(t), t}
					src := d.location("xml", edit)
					d.list(src, 0)
					d.writeXML(-1, 10)
					d.upload(1, "a.ok")
					for range c.polls {
						d.list(src, 1)
						time.Sleep(time.Second)
					}
					if c.deleted {
						if err := os.Remove(filepath.Join(d.dir, "a.xml")); err != nil {
							t.Fatal(err)
						}
						d.list(src, 0)
					}
					d.writeXML(c.second, c.size)
					if !c.released {
						d.checkHeld(src)
						time.Sleep(time.Hour)
						d.checkHeld(src)
						d.upload(2, "a.ok")
					}
					d.deliver(src)
					if left := d.names(t); slices.Contains(left, "a.ok") != (mode == "keep") {
						t.Errorf("%q are left", left)
					}
				})
			})
		}
	}
}

func (d doneFolder) checkHeld(src sdk.PolledSource) {
	d.t.Helper()
	d.list(src, 0)
	omitted := slices.Collect(src.(sdk.Omitter).Omitted())
	if !slices.ContainsFunc(omitted, func(o sdk.Omission) bool { return o.Name == "a.xml" && !o.Unwanted }) {
		d.t.Errorf("the waiting file is not reported: %v", omitted)
	}
}

func TestDoneFileOfAnOverwriteOutlivesASibling(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	src := d.location("*", withoutClaim)
	d.list(src, 0)
	d.upload(1, "a.pdf", "a.xml", "a.ok")
	d.list(src, 2)
	d.upload(2, "a.xml")
	pdf := d.list(src, 1)[0]
	d.upload(2, "a.ok")
	if err := src.Settle(t.Context(), pdf); err != nil {
		t.Fatal(err)
	}
	d.drain(src, 1)
}
