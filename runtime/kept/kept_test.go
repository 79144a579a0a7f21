package kept

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/datadir"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func open(t *testing.T, dir string, budget int64) *Store {
	t.Helper()
	s, err := Open(dir, budget, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func inline(data string) *adapterpb.Part {
	return &adapterpb.Part{Name: "n", Size: int64(len(data)), Sha256: []byte("as read"), Content: &adapterpb.Part_Inline{Inline: []byte(data)}}
}

func put(t *testing.T, s *Store, key string, parts ...*adapterpb.Part) {
	t.Helper()
	c := &adapterpb.Content{Context: map[string]string{"a": "b"}, Parts: parts}
	if err := s.Put(t.Context(), Copy{Record: "record", Message: "message of " + key, Item: &adapterpb.Item{Key: key, Size: 7}, Content: c}); err != nil {
		t.Fatal(err)
	}
}

// Stored content survives a restart, in memory or as a file, until it is removed.
func TestContentSurvivesRestart(t *testing.T) {
	dir := t.TempDir()
	large := bytes.Repeat([]byte("large"), inlineMax)
	spooled := filepath.Join(t.TempDir(), "part")
	if err := os.WriteFile(spooled, large, 0o600); err != nil {
		t.Fatal(err)
	}
	s := open(t, dir, 1<<30)
	put(t, s, "../a", inline("small"), &adapterpb.Part{Size: int64(len(large)), Content: &adapterpb.Part_Spooled{Spooled: spooled}})
	put(t, s, "b", inline(""))
	if err := errors.Join(s.Confirm("record", "b"), s.Confirm("record", "none"), os.Remove(spooled), os.Mkdir(filepath.Join(dir, "cut-off"+tempSuffix), 0o700)); err != nil {
		t.Fatal(err)
	}
	s = open(t, dir, 1<<30)
	items := s.Items("record")
	if len(items) != 2 || items[0].Item.GetSize() != 7 || items[0].Known || !items[1].Known {
		t.Fatalf("after the start: %v", items)
	}
	message, c, err := s.Find(t.Context(), "record", "../a")
	if err != nil || message != "message of ../a" || c.GetContext()["a"] != "b" || len(c.GetParts()) != 2 {
		t.Fatalf("found %q, %v: %v", message, c.GetContext(), err)
	}
	small, whole := c.GetParts()[0], c.GetParts()[1]
	if got, err := os.ReadFile(whole.GetSpooled()); err != nil || !bytes.Equal(got, large) {
		t.Errorf("the large part has %d bytes: %v", len(got), err)
	}
	if want := inline("small"); !proto.Equal(small, want) {
		t.Errorf("small part %v, want %v", small, want)
	}
	if err := errors.Join(s.Remove(t.Context(), "record", "../a"), s.Remove(t.Context(), "record", "b"), s.Remove(t.Context(), "record", "b")); err != nil {
		t.Error(err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 0 || s.used != 0 {
		t.Errorf("left are %v, %d bytes: %v", left, s.used, err)
	}
}

func TestCorruptionIsDetected(t *testing.T) {
	for _, file := range []string{"part-0", headFile} {
		t.Run(file, func(t *testing.T) {
			dir := t.TempDir()
			s := open(t, dir, 1<<30)
			put(t, s, "a", inline("content"))
			path := filepath.Join(s.path(id{"record", "a"}), file)
			b, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			b[len(b)-1] ^= 1
			if err := os.WriteFile(path, b, 0o600); err != nil {
				t.Fatal(err)
			}
			if _, c, err := s.Find(t.Context(), "record", "a"); err == nil || !strings.Contains(err.Error(), path) {
				t.Errorf("found %v, %v; want an error that names %s", c, err, path)
			}
			open(t, dir, 1<<30) // the store must open nevertheless
			if _, err := os.Stat(path); err != nil {
				t.Errorf("the damaged file: %v; want it kept for inspection", err)
			}
		})
	}
}

func TestBudgetIsEnforced(t *testing.T) {
	s := open(t, t.TempDir(), 10)
	put(t, s, "a", inline("1234567"))
	c := &adapterpb.Content{Parts: []*adapterpb.Part{inline("1234")}}
	if err := s.Put(t.Context(), Copy{Record: "record", Message: "m", Item: &adapterpb.Item{Key: "b"}, Content: c}); !errors.Is(err, ErrFull) || s.Has("record", "b") {
		t.Errorf("beyond the budget: %v", err)
	}
	if err := s.Remove(t.Context(), "record", "a"); err != nil {
		t.Fatal(err)
	}
	put(t, s, "b", inline("1234"))
	if s.used != 4 {
		t.Errorf("%d bytes are used, want 4", s.used)
	}
}

// Only items that the ledger once knew and no longer has are finished.
func TestSweepKeepsUnconfirmedItems(t *testing.T) {
	s := open(t, t.TempDir(), 1<<30)
	for _, key := range []string{"done", "wanted", "unknown"} {
		put(t, s, key, inline("content"))
	}
	if err := errors.Join(s.Confirm("record", "done"), s.Confirm("record", "wanted")); err != nil {
		t.Fatal(err)
	}
	if err := s.Sweep(0, func(_, key string) bool { return key == "wanted" }); err != nil {
		t.Fatal(err)
	}
	if s.Has("record", "done") || !s.Has("record", "wanted") || !s.Has("record", "unknown") || s.Unknown(0)["record"] != 1 {
		t.Errorf("left are %v, %v unknown", s.Items("record"), s.Unknown(0))
	}
}

func TestConfirmDeliveredSparesANewerCopy(t *testing.T) {
	s := open(t, t.TempDir(), 1<<30)
	put(t, s, "a", inline("old"))
	err := s.ConfirmDelivered(0, 1, func(_, key string) bool {
		if err := s.Remove(t.Context(), "record", key); err != nil {
			t.Fatal(err)
		}
		put(t, s, key, inline("new"))
		return true
	})
	if err != nil || s.Unknown(0)["record"] != 1 {
		t.Errorf("got %v and %v unknown, want the new copy", err, s.Unknown(0))
	}
}

func TestConfirmDeliveredReachesEveryItemWithinItsLimit(t *testing.T) {
	s := open(t, t.TempDir(), 1<<30)
	for _, key := range []string{"a", "b", "c", "delivered"} {
		put(t, s, key, inline("content"))
	}
	for range 1000 {
		asked := 0
		err := s.ConfirmDelivered(0, 2, func(_, key string) bool {
			asked++
			return key == "delivered"
		})
		if err != nil || asked != 2 {
			t.Fatalf("got %v after %d questions, want 2", err, asked)
		}
	}
	if got := s.Unknown(0)["record"]; got != 3 {
		t.Errorf("%d items are unknown, want 3", got)
	}
}

func TestOnlyCopyIsRefusedLast(t *testing.T) {
	s := open(t, t.TempDir(), 1<<30)
	s.UseBudget(datadir.NewBudget(s.dir, func(string) (uint64, uint64, bool) { return 16, 16, true }))
	c := Copy{Record: "record", Item: &adapterpb.Item{Key: "a"}, Content: &adapterpb.Content{Parts: []*adapterpb.Part{inline("fourteen bytes")}}}
	if err := s.Put(t.Context(), c); !errors.Is(err, datadir.ErrNoSpace) {
		t.Errorf("got %v, want ErrNoSpace", err)
	}
	c.Only = true
	if err := s.Put(t.Context(), c); err != nil {
		t.Error(err)
	}
}

func TestInlineContentNeedsOneFile(t *testing.T) {
	dir := t.TempDir()
	want := &adapterpb.Content{Parts: []*adapterpb.Part{inline(""), inline("request")}}
	c := Copy{Record: "record", Item: &adapterpb.Item{Key: "a"}, Content: want, MayInline: true}
	if err := open(t, dir, 100).Put(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	s := open(t, dir, 100)
	if _, got, err := s.Find(t.Context(), "record", "a"); err != nil || !proto.Equal(got, want) {
		t.Errorf("found %v, want %v: %v", got, want, err)
	}
	if files, err := os.ReadDir(s.path(c.id())); err != nil || len(files) != 1 {
		t.Errorf("the item has the files %v: %v", files, err)
	}
}

func TestCheckRoom(t *testing.T) {
	for name, spoil := range map[string]func(*Store){
		"the store is full": func(s *Store) { put(t, s, "a", inline(strings.Repeat("a", 2*inlineMax))) },
		"the disk is nearly full": func(s *Store) {
			s.UseBudget(datadir.NewBudget(s.dir, func(string) (uint64, uint64, bool) { return 2 << 20, 1 << 30, true }))
		},
		"the directory is gone": func(s *Store) { _ = os.Remove(s.dir) },
	} {
		s := open(t, t.TempDir(), 2*inlineMax)
		if err := s.CheckRoom(); err != nil {
			t.Fatal(err)
		}
		spoil(s)
		if s.CheckRoom() == nil {
			t.Errorf("%s, but there is room", name)
		}
	}
}
