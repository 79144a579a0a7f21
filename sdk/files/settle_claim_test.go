package files_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// deliveredFile is a file that has been read, in a location that claims files to remove them.
type deliveredFile struct {
	*disk
	server *faulty
	source sdk.PolledSource
	item   sdk.Item
}

func newDeliveredFile(t *testing.T, name, afterDelivery string) deliveredFile {
	t.Helper()
	f := deliveredFile{disk: newDisk(t)}
	f.put(t, name, []byte("first"))
	f.server = &faulty{styledFolder: styledFolder{folder{f.dir}, both}}
	f.source = f.restart(t, afterDelivery)
	if _, err := readAll(t, f.source); err != nil {
		t.Fatal(err)
	}
	f.item = doneFolder{f.disk, t}.list(f.source, 1)[0]
	return f
}

func (f deliveredFile) restart(t *testing.T, afterDelivery string) sdk.PolledSource {
	t.Helper()
	return newSource(t, f.server, func(l *files.Location) {
		l.ClaimToRemove = true
		l.Taking.AfterDelivery = afterDelivery
		l.Taking.MoveTo = template(t, "done")
	})
}

// atClaim runs do between the check of the file and its rename to a claim.
func (f deliveredFile) atClaim(do func() error) {
	f.server.before = func(_, to string) error {
		if !strings.HasSuffix(to, ".claim") {
			return nil
		}
		return do()
	}
}

func TestFileReplacedAfterItsCheckIsNotRemoved(t *testing.T) {
	for _, afterDelivery := range []string{files.AfterDelete, files.AfterMove} {
		for _, next := range []string{"corrected", "FIRST"} { // the second also keeps the size
			f := newDeliveredFile(t, "stock.csv", afterDelivery)
			path := filepath.Join(f.dir, "stock.csv")
			first, err := os.Stat(path)
			if err != nil {
				t.Fatal(err)
			}
			f.atClaim(func() error {
				f.put(t, "stock.csv", []byte(next))
				return os.Chtimes(path, first.ModTime(), first.ModTime())
			})
			if err := f.source.Settle(t.Context(), f.item); !sdk.IsGone(err) {
				t.Errorf("%s, %s: Settle returned %v, want gone", afterDelivery, next, err)
			}
			if got, err := os.ReadFile(path); string(got) != next {
				t.Errorf("%s: the folder has %q (%v), want %q under its own name", afterDelivery, got, err, next)
			}
		}
	}
}

func TestFileClaimedByMistakeDoesNotOverwriteTheNext(t *testing.T) {
	f := newDeliveredFile(t, "stock.csv", files.AfterDelete)
	f.atClaim(func() error {
		f.put(t, "stock.csv", []byte("second"))
		return nil
	})
	f.server.after = func() error {
		f.put(t, "stock.csv", []byte("the third"))
		return nil
	}
	if err := f.source.Settle(t.Context(), f.item); !sdk.IsGone(err) {
		t.Errorf("Settle returned %v, want gone", err)
	}
	items := doneFolder{f.disk, t}.list(f.source, 2)
	if items[0].Size != int64(len("second")) || items[1].Size != int64(len("the third")) {
		t.Errorf("listed %s and %s, want the second version and then the third", items[0].Key, items[1].Key)
	}
}

func TestCrashAfterTheLastClaimKeepsTheKey(t *testing.T) {
	f := newDeliveredFile(t, "stock.csv", files.AfterDelete)
	f.server.after = func() error { return errBroke }
	for range 2 {
		if err := f.source.Settle(t.Context(), f.item); err == nil || sdk.IsGone(err) {
			t.Fatalf("Settle returned %v, want an error that is retried", err)
		}
	}
	successor := f.restart(t, files.AfterDelete)
	item := doneFolder{f.disk, t}.list(successor, 1)[0]
	if item.Key != f.item.Key {
		t.Errorf("the key changed from %s to %s, so the file would be delivered again", f.item.Key, item.Key)
	}
	if err := successor.Settle(t.Context(), item); err != nil || len(f.names(t)) > 0 {
		t.Errorf("Settle returned %v and left %q", err, f.names(t))
	}
}

// A listing may see the claim just before a failed move restores the name.
func TestRestoredFileIsNotGone(t *testing.T) {
	f := newDeliveredFile(t, "stock.csv", files.AfterMove)
	var stale sdk.Item
	f.server.before = func(_, to string) error {
		if to != "done/stock.csv" {
			return nil
		}
		stale = doneFolder{f.disk, t}.list(f.source, 1)[0]
		return fs.ErrPermission
	}
	if err := f.source.Settle(t.Context(), f.item); !errors.Is(err, fs.ErrPermission) {
		t.Fatalf("Settle returned %v, want the move's error", err)
	}
	if !slices.Contains(f.names(t), "stock.csv") {
		t.Errorf("the folder has %q, want the file under its own name", f.names(t))
	}
	if err := f.source.Settle(t.Context(), stale); err == nil || sdk.IsGone(err) {
		t.Errorf("Settle of the claim returned %v, so the file would be delivered again", err)
	}
}

func TestFileThatCannotBeClaimedIsStillDeleted(t *testing.T) {
	for name, refusal := range map[string]error{strings.Repeat("a", 250): nil, "no-right-to-rename": fs.ErrPermission} {
		f := newDeliveredFile(t, name, files.AfterDelete)
		f.atClaim(func() error { return refusal })
		if err := f.source.Settle(t.Context(), f.item); err != nil || len(f.names(t)) > 0 {
			t.Errorf("Settle returned %v and left %q", err, f.names(t))
		}
	}
}
