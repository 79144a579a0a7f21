package files_test

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// stampedFolder reports the same time and stamp for every file, and counts downloads.
type stampedFolder struct {
	styledFolder
	modified     time.Time
	stamp, opens atomic.Uint64
}

type stampedInfo struct {
	files.Info
	stamp uint64
}

func (i stampedInfo) Stamp() uint64 { return i.stamp }

func (f *stampedFolder) describe(info fs.FileInfo) fs.FileInfo {
	return stampedInfo{files.Info{Base: info.Name(), Bytes: info.Size(), Modified: f.modified, Type: info.Mode().Type()}, f.stamp.Load()}
}

func (f *stampedFolder) List(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	entries, err := f.styledFolder.List(ctx, dir)
	for i, e := range entries {
		entries[i] = f.describe(e)
	}
	return entries, err
}

func (f *stampedFolder) Stat(ctx context.Context, name string) (fs.FileInfo, error) {
	info, err := f.styledFolder.Stat(ctx, name)
	if err != nil {
		return nil, err
	}
	return f.describe(info), nil
}

func (f *stampedFolder) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	f.opens.Add(1)
	return f.styledFolder.Open(ctx, name, offset)
}

// readOnlyItem lists a source with one file and reads it.
func readOnlyItem(t *testing.T, src sdk.PolledSource) sdk.Item {
	t.Helper()
	items, err := src.List(t.Context())
	if err != nil || len(items) != 1 {
		t.Fatalf("List: got %v, %v; want one item", items, err)
	}
	content, err := src.Open(t.Context(), items[0])
	if err != nil {
		t.Fatal(err)
	}
	for part := range content.Parts {
		if _, err := io.Copy(io.Discard, part.Reader); err != nil {
			t.Fatal(err)
		}
	}
	if err := content.Close(); err != nil {
		t.Fatal(err)
	}
	return items[0]
}

func TestReplacementWithSameSizeAndTimeIsNotDeleted(t *testing.T) {
	noon := time.Date(2024, 5, 1, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		modified      time.Time
		before, after uint64 // stamps
		content       string
		gone          bool
		opens         uint64
	}{
		"untouched":           {noon, 1, 1, "pay 10", false, 1},
		"replaced":            {noon, 1, 2, "pay 99", true, 2},
		"permissions changed": {noon, 1, 2, "pay 10", false, 2},
		"no times, untouched": {time.Time{}, 0, 0, "pay 10", false, 2},
		"no times, replaced":  {time.Time{}, 0, 0, "pay 99", true, 2},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDisk(t)
			d.put(t, "a", []byte("pay 10"))
			server := &stampedFolder{styledFolder: styledFolder{folder{d.dir}, replaces}, modified: c.modified}
			server.stamp.Store(c.before)
			src := newSource(t, server)
			item := readOnlyItem(t, src)
			d.put(t, "a", []byte(c.content))
			server.stamp.Store(c.after)

			err := src.Settle(t.Context(), item)
			_, statErr := os.Stat(filepath.Join(d.dir, "a"))
			if sdk.IsGone(err) != c.gone || !c.gone && err != nil || (statErr == nil) != c.gone {
				t.Errorf("Settle: %v; stat: %v; want the file kept: %v", err, statErr, c.gone)
			}
			if got := server.opens.Load(); got != c.opens {
				t.Errorf("the file was read %d times, want %d", got, c.opens)
			}
			if err := src.Settle(t.Context(), item); !sdk.IsGone(err) {
				t.Errorf("repeated Settle: got %v, want gone", err)
			}
		})
	}
}

func TestReplacementThatKeepsItsStampIsNotDeleted(t *testing.T) {
	for content, gone := range map[string]bool{"pay 10": false, "pay 99": true} {
		d := newDisk(t)
		d.put(t, "a", []byte("pay 10"))
		server := &stampedFolder{styledFolder: styledFolder{folder{d.dir}, replaces}, modified: time.Now()}
		server.stamp.Store(1)
		src := newSource(t, server, func(l *files.Location) { l.AlwaysCompare = true })
		item := readOnlyItem(t, src)
		d.put(t, "a", []byte(content))
		err := src.Settle(t.Context(), item)
		if kept := len(d.names(t)) == 1; kept != gone || sdk.IsGone(err) != gone {
			t.Errorf("%s: Settle returned %v; file kept: %v", content, err, kept)
		}
	}
}

// slowFolder downloads one byte per second. As with FTP, an aborted download breaks the connection.
type slowFolder struct {
	stampedFolder
	aborted bool
}

type slowDownload struct {
	io.ReadCloser
	ctx    context.Context
	folder *slowFolder
}

func (f *slowFolder) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	file, err := f.stampedFolder.Open(ctx, name, offset)
	return &slowDownload{file, ctx, f}, err
}

func (d *slowDownload) Read(p []byte) (int, error) {
	time.Sleep(time.Second)
	if err := d.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := d.ReadCloser.Read(p[:1])
	d.folder.aborted = err == nil
	return n, err
}

func (f *slowFolder) Remove(ctx context.Context, name string) error {
	if f.aborted {
		f.aborted = false
		return io.ErrClosedPipe
	}
	return f.stampedFolder.Remove(ctx, name)
}

func TestFileThatIsSlowToCompareIsSettled(t *testing.T) {
	for first, wantGone := range map[string]bool{"a": false, "b": true} {
		race.Synctest(t, func(t *testing.T) {
			d, content := newDisk(t), bytes.Repeat([]byte("a"), 100)
			d.put(t, "a", content)
			src := newSource(t, &slowFolder{stampedFolder: stampedFolder{styledFolder: styledFolder{folder{d.dir}, replaces}}})
			item := readOnlyItem(t, src)
			copy(content, first)
			d.put(t, "a", content)
			settle := func() error {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				return src.Settle(ctx, item)
			}
			err := settle()
			if err != nil {
				err = settle()
			}
			if sdk.IsGone(err) != wantGone || !wantGone && err != nil {
				t.Errorf("second Settle: %v; want the file kept: %v", err, wantGone)
			}
		})
	}
}

func TestFileWithoutStampIsComparedAfterAWait(t *testing.T) {
	for _, c := range []struct {
		wait    time.Duration
		content string
		opens   uint64
	}{{0, "pay 10", 1}, {time.Minute, "pay 10", 2}, {time.Minute, "pay 99", 2}} {
		race.Synctest(t, func(t *testing.T) {
			d := newDisk(t)
			d.put(t, "a", []byte("pay 10"))
			server := &stampedFolder{styledFolder: styledFolder{folder{d.dir}, replaces}, modified: time.Now()}
			src := newSource(t, server)
			item := readOnlyItem(t, src)
			time.Sleep(c.wait)
			d.put(t, "a", []byte(c.content))
			err := src.Settle(t.Context(), item)
			if kept := len(d.names(t)) == 1; kept != (c.content != "pay 10") || sdk.IsGone(err) != kept || server.opens.Load() != c.opens {
				t.Errorf("%+v: Settle returned %v after %d reads; file kept: %v", c, err, server.opens.Load(), kept)
			}
		})
	}
}
