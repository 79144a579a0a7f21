package files_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// listedFiles creates n files and lists them through a file system without sessions, on which all
// calls share one source.
func listedFiles(t *testing.T, n int) (*disk, sdk.PolledSource, []sdk.Item) {
	t.Helper()
	d := newDisk(t)
	for i := range n {
		d.put(t, fmt.Sprint(i), []byte("order"))
	}
	src := newSource(t, styledFolder{folder{d.dir}, replaces})
	items, err := src.List(t.Context())
	if err != nil || len(items) != n {
		t.Fatalf("List: got %d items, %v; want %d", len(items), err, n)
	}
	return d, src, items
}

func removeItem(t *testing.T, d *disk, item sdk.Item) {
	t.Helper()
	if err := os.Remove(filepath.Join(d.dir, item.Context["file.name"])); err != nil {
		t.Fatal(err)
	}
}

// Missing files make Settle cache the directory listing. The race detector fails this test if
// concurrent calls share that cache.
func TestConcurrentSettlesOfMissingFiles(t *testing.T) {
	d, src, items := listedFiles(t, 16)
	for _, item := range items {
		removeItem(t, d, item)
	}
	var wg sync.WaitGroup
	for _, item := range items {
		wg.Go(func() {
			if err := src.Settle(t.Context(), item); !sdk.IsGone(err) {
				t.Errorf("Settle %s: got %v, want gone", item.Key, err)
			}
		})
	}
	wg.Wait()
}

// A stale listing would make a deleted file look like one that exists and cannot be read.
func TestSettleDoesNotLeaveAStaleListing(t *testing.T) {
	d, src, items := listedFiles(t, 2)
	removeItem(t, d, items[0])
	if err := src.Settle(t.Context(), items[0]); !sdk.IsGone(err) {
		t.Fatalf("Settle: got %v, want gone", err)
	}
	removeItem(t, d, items[1])
	if _, err := src.Open(t.Context(), items[1]); !sdk.IsGone(err) {
		t.Errorf("Open of a deleted file: got %v, want gone", err)
	}
}

// A login can take seconds, so a check on the previous connection proves nothing.
func TestSettleChecksAndDeletesOnOneConnection(t *testing.T) {
	d := newDisk(t)
	d.put(t, "a", []byte("order"))
	logins := 0
	src := newSource(t, files.NewConnections(func(context.Context) (files.FileSystem, error) {
		logins++
		return styledFolder{folder{d.dir}, replaces}, nil
	}, files.Limits{Connections: 1, Shared: 1, Age: time.Nanosecond})) // every operation logs in
	item := readOnlyItem(t, src)
	logins = 0
	if err := src.Settle(t.Context(), item); err != nil || logins != 1 {
		t.Errorf("Settle: %v after %d logins, want success after one", err, logins)
	}
}
