package files_test

import (
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func withoutClaim(l *files.Location) { l.Taking.Claim = false }

func compareTimes(l *files.Location) { l.Selection.DoneFileTime = "compare" }

// deliverFirst delivers the first of n listed files.
func (d doneFolder) deliverFirst(src sdk.PolledSource, n int) {
	d.t.Helper()
	item := d.list(src, n)[0]
	d.open(src, item)
	if err := src.Settle(d.t.Context(), item); err != nil {
		d.t.Fatal(err)
	}
}

func TestDoneFileStaysForItsLastFile(t *testing.T) {
	for _, next := range []string{"same process", "new owner", "other node"} {
		t.Run(next, func(t *testing.T) {
			d := doneFolder{newDisk(t), t}
			first, second := d.location("*", withoutClaim), d.location("*", withoutClaim, compareTimes)
			if next == "same process" {
				second = first
			}
			observe := func(n int) {
				if next != "new owner" {
					d.list(second, n)
				}
			}
			observe(0)
			d.upload(1, "a.csv", "a.pdf", "a.xml", "a.ok")
			observe(3)
			d.deliverFirst(first, 3)
			observe(2)
			d.upload(2, "a.csv")
			d.drain(second, 2, "a.csv")
		})
	}
}

func TestDoneFileSharedByLocationsWithoutClaims(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	d.upload(1, "a.csv", "a.pdf", "a.xml", "a.ok")
	d.deliver(d.location("xml", withoutClaim))
	d.deliver(d.location("pdf", withoutClaim))
	d.drain(d.location("csv", withoutClaim), 1)
}

func TestRewrittenDoneFileOutlivesItsEarlierFiles(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	src := d.location("*", withoutClaim)
	d.upload(1, "a.pdf", "a.xml", "a.ok")
	d.deliverFirst(src, 2)
	last := d.list(src, 1)[0]
	d.upload(2, "a.pdf", "a.ok")
	if err := src.Settle(t.Context(), last); err != nil {
		t.Fatal(err)
	}
	d.drain(src, 1)
}

func TestDoneFileLeftByACrashReleasesNothingIfTimesAreCompared(t *testing.T) {
	for _, listsFirst := range []bool{false, true} {
		d := doneFolder{newDisk(t), t}
		src := d.location("xml", withoutClaim, compareTimes)
		d.upload(1, "a.ok")
		if listsFirst {
			d.list(src, 0)
			d.list(src, 0)
		}
		d.upload(2, "a.xml")
		d.list(src, 0)
		omitted := slices.Collect(src.(sdk.Omitter).Omitted())
		if !slices.ContainsFunc(omitted, func(o sdk.Omission) bool { return o.Name == "a.xml" && !o.Unwanted }) {
			t.Errorf("the waiting file is not reported: %v", omitted)
		}
		d.upload(3, "a.ok")
		d.drain(src, 1)
	}
}

// stickyFolder fails to delete done files while err is set.
type stickyFolder struct {
	folder
	err error
}

func (f *stickyFolder) Remove(ctx context.Context, name string) error {
	if f.err != nil && strings.Contains(name, ".ok") {
		return f.err
	}
	return f.folder.Remove(ctx, name)
}

func (f *stickyFolder) source(t *testing.T, claim bool, edits ...func(*files.Location)) sdk.PolledSource {
	t.Helper()
	l := files.Location{Protocol: "file", Directory: ".", Taking: files.PickupOptions{Claim: claim, AfterDelivery: files.AfterDelete}}
	l.Selection = files.Selection{Pattern: "*", DoneFile: "{{stem}}.ok", Sort: files.SortName}
	for _, edit := range edits {
		edit(&l)
	}
	src, err := files.NewSource(l, f, env(t))
	if err != nil {
		t.Fatal(err)
	}
	return src
}

func TestUndeletableDoneFileReleasesOneUpload(t *testing.T) {
	for _, claim := range []bool{false, true} {
		for _, refusal := range []error{fs.ErrPermission, fs.ErrNotExist} { // FTP has one reply for both
			t.Run(fmt.Sprint("claim ", claim, ", ", refusal), func(t *testing.T) {
				d := doneFolder{newDisk(t), t}
				server := &stickyFolder{folder{d.dir}, refusal}
				src := server.source(t, claim)
				d.list(src, 0)
				for minute := 1; minute < 6; minute += 2 {
					d.upload(minute, "a.xml", "a.ok")
					d.deliver(src)
					d.upload(minute+1, "a.xml")
					d.list(src, 0)
					d.list(server.source(t, claim, compareTimes), 0)
				}
			})
		}
	}
}

func TestInterruptedDeletionOfADoneFileIsRetried(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	server := &stickyFolder{folder{d.dir}, errBroke}
	src := server.source(t, false)
	d.upload(1, "a.xml", "a.ok")
	d.deliver(src)
	server.err = nil
	d.drain(src, 0)
}

func TestDoneFileWithTooManyFilesForAHandover(t *testing.T) {
	for _, claim := range []bool{false, true} {
		d, edit := doneFolder{newDisk(t), t}, func(l *files.Location) { l.Taking.Claim = claim }
		for i := range 40 {
			d.upload(1, fmt.Sprintf("a.%03d", i))
		}
		d.upload(1, "a.xml", "a.ok")
		xml := d.location("xml", edit)
		d.deliver(xml)
		d.upload(2, "a.xml")
		d.list(xml, 0)
		d.list(d.location("xml", edit, compareTimes), 0)
		d.drain(d.location("0*", edit, compareTimes), 40, "a.xml")
	}
}
