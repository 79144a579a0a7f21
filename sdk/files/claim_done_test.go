package files_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// hookedFolder calls before ahead of each rename and removal, which an error prevents.
type hookedFolder struct {
	folder
	before func() error
}

func (f hookedFolder) Rename(ctx context.Context, from, to string, replace bool) error {
	if err := f.before(); err != nil {
		return err
	}
	return f.folder.Rename(ctx, from, to, replace)
}

func (f hookedFolder) Remove(ctx context.Context, path string) error {
	if err := f.before(); err != nil {
		return err
	}
	return f.folder.Remove(ctx, path)
}

// doneFolder is a directory that is read with claim and done_file.
type doneFolder struct {
	*disk
	t *testing.T
}

// upload writes files whose modification time is the given minute.
func (d doneFolder) upload(minute int, names ...string) {
	d.t.Helper()
	at := time.Date(2020, 1, 1, 0, minute, 0, 0, time.UTC)
	for _, name := range names {
		d.put(d.t, name, []byte(name))
		if err := os.Chtimes(filepath.Join(d.dir, name), at, at); err != nil {
			d.t.Fatal(err)
		}
	}
}

func (d doneFolder) owner(epoch uint64, before func() error, edits ...func(*files.Location)) sdk.PolledSource {
	d.t.Helper()
	l := files.Location{Protocol: "file", Directory: ".", Taking: files.PickupOptions{Claim: true, AfterDelivery: files.AfterDelete}}
	l.Selection = files.Selection{Pattern: "*", DoneFile: "{{stem}}.ok", Sort: files.SortModified}
	for _, edit := range edits {
		edit(&l)
	}
	e := env(d.t)
	e.Epoch = epoch
	var server files.FileSystem = folder{d.dir}
	if before != nil {
		server = hookedFolder{folder{d.dir}, before}
	}
	src, err := files.NewSource(l, server, e)
	if err != nil {
		d.t.Fatal(err)
	}
	return src
}

func (d doneFolder) list(src sdk.PolledSource, want int) []sdk.Item {
	d.t.Helper()
	items, err := src.List(d.t.Context())
	if err != nil || len(items) != want {
		d.t.Fatalf("listed %d of %q, %v; want %d", len(items), d.names(d.t), err, want)
	}
	return items
}

func (d doneFolder) open(src sdk.PolledSource, item sdk.Item) {
	d.t.Helper()
	content, err := src.Open(d.t.Context(), item)
	if err != nil {
		d.t.Fatal(err)
	}
	_ = content.Close() // reports that the file was not read
}

// drain delivers exactly n files, one per poll, and checks which files are left.
func (d doneFolder) drain(src sdk.PolledSource, n int, left ...string) {
	d.t.Helper()
	for ; n > 0; n-- {
		item := d.list(src, n)[0]
		d.open(src, item)
		if err := src.Settle(d.t.Context(), item); err != nil {
			d.t.Fatal(err)
		}
	}
	d.list(src, 0)
	if got := d.names(d.t); !slices.Equal(got, left) {
		d.t.Fatalf("%q are left, want %q", got, left)
	}
}

func TestDoneFileReleasesOneUpload(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	src := d.owner(1, nil)
	d.upload(1, "a.xml", "a.ok")
	d.open(src, d.list(src, 1)[0])
	d.upload(2, "a.xml")
	d.list(src, 1)
	d.upload(1, "a.ok") // a copy of the same done file, with its time preserved
	d.drain(d.owner(2, nil, copiedAt(3)), 2)
}

func TestInterruptedClaimOfSharedDoneFile(t *testing.T) {
	const steps = 5 // two renames per file, and one removal
	for completed := 1; completed <= steps; completed++ {
		for _, next := range []string{"retry", "failover", "failover after the next done file"} {
			t.Run(fmt.Sprintf("%d steps, %s", completed, next), func(t *testing.T) {
				d, budget := doneFolder{newDisk(t), t}, completed
				d.upload(1, "a.pdf", "a.xml")
				d.upload(30, "a.ok") // the writer's clock is ahead
				src := d.owner(1, func() error {
					if budget--; budget < 0 {
						return errBroke
					}
					return nil
				})
				item := d.list(src, 2)[1]
				if completed == steps {
					d.open(src, item)
				} else if _, err := src.Open(t.Context(), item); err == nil {
					t.Fatal("opened a file whose claim is unfinished")
				}
				d.upload(2, "a.pdf")
				switch next {
				case "retry":
					budget = 100
					d.open(src, item)
					d.drain(src, 2, "a.pdf")
				case "failover":
					d.drain(d.owner(2, nil), 2, "a.pdf")
				default:
					d.upload(31, "a.ok")
					d.drain(d.owner(2, nil), 3)
				}
			})
		}
	}
}

func TestDoneFileRewrittenDuringClaimIsKept(t *testing.T) {
	d, calls := doneFolder{newDisk(t), t}, 0
	d.upload(1, "a.pdf", "a.xml", "a.ok")
	src := d.owner(1, func() error {
		if calls++; calls == 2 {
			d.upload(2, "a.pdf", "a.ok")
		}
		return nil
	})
	d.open(src, d.list(src, 2)[0])
	d.drain(src, 3)
}

func TestDoneFileOfOlderReleasesClaim(t *testing.T) {
	for name, c := range map[string]struct {
		next, left []string
		released   int
	}{
		"no upload":       {},
		"partial upload":  {next: []string{"a.xml"}, left: []string{"a.xml"}},
		"complete upload": {next: []string{"a.xml", "a.ok"}, released: 1},
	} {
		t.Run(name, func(t *testing.T) {
			d := doneFolder{newDisk(t), t}
			claimed, err := files.NewClaims(sdk.Env{Endpoint: "orders", Epoch: 1}).Path("a.xml", "key")
			if err != nil {
				t.Fatal(err)
			}
			d.upload(1, claimed, "a.ok")
			d.upload(2, c.next...)
			src := d.owner(2, nil)
			// The former owner delivered the file, so it is settled without being opened.
			if err := src.Settle(t.Context(), d.list(src, 1+c.released)[0]); err != nil {
				t.Fatal(err)
			}
			d.drain(src, c.released, c.left...)
		})
	}
}
