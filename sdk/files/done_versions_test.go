package files_test

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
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
			polls, second, size        int
			deleted, released, compare bool
		}{
			"while waiting":            {polls: 2, second: 30, size: 20},
			"same size":                {polls: 2, second: 30, size: 10},
			"older time":               {polls: 2, second: -30, size: 20},
			"deleted first":            {polls: 2, second: 30, size: 20, deleted: true},
			"listed once":              {polls: 1, second: 30, size: 20, compare: true},
			"truncated immediately":    {polls: 1, second: 1, size: 5},
			"listed during the upload": {polls: 1, size: 20, released: true},
			"parallel upload":          {polls: 1, second: 1, size: 20, released: true},
			"between two polls":        {second: 2, size: 20, compare: true},
			"done file just before":    {second: 1, size: 20, released: true},
			"just before, compared":    {second: 1, size: 20, compare: true, released: true},
			"cached time":              {polls: 2, size: 10, released: true},
		} {
			t.Run(mode+", "+name, func(t *testing.T) {
				race.Synctest(t, func(t *testing.T) {
					d := doneFolder{newDisk(t), t}
					src := d.location("xml", edit)
					if c.compare {
						src = d.location("xml", edit, compareTimes)
					}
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
	if items, _ := src.List(d.t.Context()); len(items) == 1 && items[0].Kept {
		if _, err := src.Open(d.t.Context(), items[0]); !sdk.IsBusy(err) {
			d.t.Errorf("opening the kept file returned %v, want a busy error", err)
		}
		return
	}
	d.list(src, 0)
	omitted := slices.Collect(src.(sdk.Omitter).Omitted())
	if !slices.ContainsFunc(omitted, func(o sdk.Omission) bool { return o.Name == "a.xml" && !o.Unwanted }) {
		d.t.Errorf("the waiting file is not reported: %v", omitted)
	}
}

func TestDoneFileOfAnOverwriteOutlivesASibling(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	src := d.location("*", withoutClaim, compareTimes)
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

// An unlisted file would lose the record of its delivery, and be sent again.
func TestHeldFileStaysListedIfItIsKept(t *testing.T) {
	for _, retake := range []string{files.RetakeChanged, files.RetakeNever} {
		d := doneFolder{newDisk(t), t}
		src := d.location("xml", keepFiles, compareTimes, func(l *files.Location) { l.Taking.Retake = retake })
		d.upload(1, "a.ok")
		d.upload(2, "a.xml")
		d.list(src, 1)
		d.checkHeld(src)
		d.upload(2, "a.ok")
		d.deliver(src)
	}
}

// minuteFolder lists times to the minute, as an FTP server without MDTM does.
type minuteFolder struct{ folder }

func (f minuteFolder) List(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	entries, err := f.folder.List(ctx, dir)
	for i, e := range entries {
		entries[i] = files.Info{Base: e.Name(), Bytes: e.Size(), Modified: e.ModTime().Truncate(time.Minute), Minutes: true}
	}
	return entries, err
}

func TestDoneFileWithCoarseTimes(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	l := files.Location{Protocol: "ftp", Directory: ".", Taking: files.PickupOptions{AfterDelivery: files.AfterDelete}}
	l.Selection = files.Selection{Pattern: "*", DoneFile: "{{stem}}.ok"}
	src, err := files.NewSource(l, minuteFolder{folder{d.dir}}, env(t))
	if err != nil {
		t.Fatal(err)
	}
	d.upload(1, "a.xml", "a.ok")
	d.list(src, 1)
	d.writeXML(30, 1) // only the size shows the overwrite
	d.checkHeld(src)
	d.writeXML(60, 20)
	d.checkHeld(src)
	d.upload(2, "a.ok")
	d.drain(src, 1)
}

// copiedAt makes the server report that done files were put in place at the given minute.
func copiedAt(minute int) func(*files.Location) {
	return func(l *files.Location) {
		l.ChangeTime = func(fs.FileInfo) time.Time { return time.Date(2020, 1, 1, 0, minute, 0, 0, time.UTC) }
	}
}

func TestCopiedDoneFileCountsFromItsArrival(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	d.upload(0, "a.ok")
	d.upload(2, "a.xml")
	d.checkHeld(d.location("xml", compareTimes, copiedAt(1)))
	d.checkHeld(d.location("xml", compareTimes, copiedAt(2), withoutClaim)) // it may be left over from a crash
	d.drain(d.location("xml", compareTimes, copiedAt(2)), 1)
}

func TestUploadMayContinueAfterItsDoneFile(t *testing.T) {
	for _, claim := range []bool{false, true} {
		race.Synctest(t, func(t *testing.T) {
			d := doneFolder{newDisk(t), t}
			src := d.location("xml", func(l *files.Location) { l.Taking.Claim = claim })
			d.upload(1, "a.ok")
			for _, second := range []int{5, 60, 3600} {
				d.writeXML(second, second)
				d.list(src, 1)
				time.Sleep(time.Minute)
				d.list(src, 1)
			}
			d.drain(src, 1)
		})
	}
}

func TestHeldFileIsStaleWhileItIsUnchanged(t *testing.T) {
	for _, claim := range []bool{false, true} {
		d := doneFolder{newDisk(t), t}
		src := d.location("*", compareTimes, func(l *files.Location) { l.Taking.Claim = claim })
		d.upload(1, "a.ok", "a.pdf")
		d.writeXML(10, 10)
		d.deliver(src)
		d.writeXML(20, 20)
		for _, want := range []bool{false, true} {
			d.list(src, 0)
			omitted := slices.Collect(src.(sdk.Omitter).Omitted())
			if slices.Contains(omitted, sdk.Omission{Name: "a.xml", Code: reasons.StaleDone, Reason: reasons.StaleDoneText}) != want {
				t.Errorf("claim %t: got %v, want stale to be %t", claim, omitted, want)
			}
		}
		d.upload(2, "a.ok")
		d.drain(src, 1)
	}
}

func TestNewDoneFileReleasesAFileWithAPreservedTime(t *testing.T) {
	for _, claim := range []bool{false, true} {
		d := doneFolder{newDisk(t), t}
		src := d.location("xml", func(l *files.Location) { l.Taking.Claim = claim })
		d.list(src, 0)
		for hour := 1; hour <= 2; hour++ {
			d.upload(60*hour, "a.xml")
			d.upload(0, "a.ok")
			d.drain(src, 1)
		}
	}
}

func TestDoneFileTimeDecidesAboutPreservedTimes(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	comparing := d.location("xml", func(l *files.Location) { l.Selection.DoneFileTime = "compare" })
	d.list(comparing, 0)
	d.upload(60, "a.xml")
	d.upload(0, "a.ok")
	d.checkHeld(comparing)

	restarted := d.location("xml", func(l *files.Location) { l.Selection.DoneFileTime = "ignore" })
	d.drain(restarted, 1)
}
