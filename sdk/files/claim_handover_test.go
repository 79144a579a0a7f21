package files_test

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// location returns a new owner of the location that reads one extension.
func (d doneFolder) location(extension string, edits ...func(*files.Location)) sdk.PolledSource {
	d.t.Helper()
	l := files.Location{Protocol: "file", Directory: ".", Taking: files.PickupOptions{Claim: true, AfterDelivery: files.AfterDelete}}
	l.Selection = files.Selection{Pattern: "*." + extension, DoneFile: "{{stem}}.ok", Sort: files.SortModified}
	for _, edit := range edits {
		edit(&l)
	}
	e := env(d.t)
	e.Endpoint, e.Epoch = extension, 1
	src, err := files.NewSource(l, folder{d.dir}, e)
	if err != nil {
		d.t.Fatal(err)
	}
	return src
}

func (d doneFolder) deliver(src sdk.PolledSource) {
	d.t.Helper()
	item := d.list(src, 1)[0]
	d.open(src, item)
	if err := src.Settle(d.t.Context(), item); err != nil {
		d.t.Fatal(err)
	}
}

func TestDoneFileSharedByLocations(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	d.upload(1, "a.csv", "a.pdf", "a.xml", "a.ok")
	xml, pdf := d.location("xml"), d.location("pdf")
	d.open(xml, d.list(xml, 1)[0])
	d.deliver(pdf)
	d.upload(1, "a.pdf", "a.xml") // same size and time, but no done file
	d.list(pdf, 0)
	d.deliver(xml)
	d.drain(d.location("csv"), 1, "a.pdf", "a.xml")
}

func TestDoneFileSharedWithUnreadFile(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	xml := d.location("xml")
	d.upload(1, "a.pdf")
	for minute := range 3 {
		d.upload(minute, "a.xml")
		d.list(xml, 0)
		d.upload(5, "a.ok")
		d.deliver(xml)
	}
	d.upload(2, "a.pdf") // rewritten, although older than the done file
	d.drain(d.location("pdf"), 0, "a.pdf")
}

func TestDoneFileSharedWithLocationThatDoesNotClaim(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	xml, pdf := d.location("xml"), d.location("pdf", func(l *files.Location) { l.Taking.Claim = false })
	d.upload(1, "a.pdf", "a.xml", "a.ok")
	d.deliver(xml)
	item := d.list(pdf, 1)[0]
	d.upload(2, "a.xml", "a.ok")
	if err := pdf.Settle(t.Context(), item); err != nil {
		t.Fatal(err)
	}
	d.drain(xml, 1)

	d.upload(3, "a.pdf", "a.xml", "a.ok")
	d.deliver(xml)
	d.upload(4, "a.pdf")
	d.list(pdf, 0)
}

func stableForASecond(l *files.Location) { l.Taking.StableFor = sdk.Duration(time.Second) }

func TestClaimWaitsForEverySelectedFileOfTheDoneFile(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		d := doneFolder{newDisk(t), t}
		src := d.location("*", stableForASecond, copiedAt(5))
		d.upload(1, "a.xml", "a.ok")
		for minute := 2; minute < 5; minute++ {
			d.upload(minute, "a.pdf")
			if _, err := src.Open(t.Context(), d.list(src, 2)[0]); !sdk.IsBusy(err) {
				t.Fatalf("opening a.xml while a.pdf changes returned %v, want a busy error", err)
			}
			time.Sleep(time.Second)
		}
		d.drain(src, 2)
	})
}

func TestHandoverWaitsForAnOutdatedListing(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	xml := d.location("xml")
	d.upload(1, "a.pdf", "a.xml")
	d.upload(2, "a.ok")
	item := d.list(xml, 1)[0]
	d.upload(2, "a.pdf")
	if _, err := xml.Open(t.Context(), item); !sdk.IsBusy(err) {
		t.Fatalf("got %v, want a busy error", err)
	}
	d.deliver(xml)
	d.drain(d.location("pdf"), 1)
}

// Release 0.4.0 wrote such a handover for a file that had not passed stable_for.
func TestHandoverByNameReleasesOneUpload(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	pdf := d.location("pdf")
	d.upload(1, "a.pdf", "fairlead-claim-done-0-a7949e62.f0a034e2-a.ok.claim")
	d.open(pdf, d.list(pdf, 1)[0])
	d.upload(0, "a.pdf")
	d.drain(pdf, 1, "a.pdf")
}

func TestDoneFileIsHandedOverForAGrowingFile(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	xml, pdf := d.location("xml", stableForASecond), d.location("pdf")
	d.upload(1, "a.pdf", "a.xml", "a.ok")
	d.deliver(xml)
	d.upload(2, "a.pdf", "a.xml")
	d.list(xml, 0)
	d.open(pdf, d.list(pdf, 1)[0])
	d.upload(3, "a.pdf")
	d.drain(pdf, 1, "a.pdf", "a.xml")
}
