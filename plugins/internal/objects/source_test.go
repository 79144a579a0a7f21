package objects_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
	"github.com/fairlead-io/fairlead/sdk"
)

var moves = ot.Properties{"after_delivery": "move", "move_to": "done"}

func newSource(t *testing.T, s *memStore, properties ot.Properties) sdk.Omitter {
	t.Helper()
	l, err := ot.Decode[objects.Location](ot.With(ot.Properties{"directory": "in", "stable_for": "0s", "sort": "name"}, properties))
	ot.Check(t, err)
	source, err := service.NewSource(t.Context(), l, s, env)
	ot.Check(t, err)
	t.Cleanup(func() { ot.Check(t, source.Close()) })
	return source.(sdk.Omitter)
}

// list checks the paths of a source's items, and returns the items.
func list(t *testing.T, source sdk.PolledSource, want ...string) []sdk.Item {
	t.Helper()
	items, err := source.List(t.Context())
	ot.Check(t, err)
	var got []string
	for _, item := range items {
		got = append(got, item.Context["mem.path"])
	}
	ot.Equal(t, got, want)
	return items
}

// offer writes in/a.txt and returns its item.
func offer(t *testing.T, s *memStore, source sdk.PolledSource, content string) sdk.Item {
	t.Helper()
	s.set("in/a.txt", content, nil)
	return list(t, source, "a.txt")[0]
}

func TestListingHasOnlyReadableObjectsBelowThePrefix(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		for _, key := range []string{"in/", "in/a", "in/sub/b", "inbox/c"} {
			s.set(key, "", nil)
		}
		s.objects["in/archived"] = memObject{Object: objects.Object{Key: "in/archived", Archived: true}}
		s.objects["in/copying"] = memObject{Object: objects.Object{Key: "in/copying", Incomplete: true}}
		source := newSource(t, s, ot.Properties{"max_depth": 1})
		list(t, source, "a", "sub/b")
		var omitted []string
		for o := range source.Omitted() {
			omitted = append(omitted, o.Name)
		}
		slices.Sort(omitted)
		ot.Equal(t, omitted, []string{"archived", "copying"})
		// An object that left the listing would be delivered again once it was restored.
		list(t, newSource(t, s, ot.Properties{"after_delivery": "keep"}), "a", "archived")
	})
}

func TestFailedListingIsNotAnEmptyOne(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		for _, failure := range []error{errMissing, errLost, response(http.StatusBadGateway, 0)} {
			s.fail("List", failure)
			_, err := newSource(t, s, nil).List(t.Context())
			wantKind(t, err, "disconnected")
		}
	})
}

func TestFailedListingOfASubdirectoryIsNotAnEmptyOne(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		s.set("in/sub/a", "x", nil)
		s.deny("ListAll") // each directory is then listed separately
		s.after["List"] = func() error {
			s.fail("List", errMissing)
			return nil
		}
		_, err := newSource(t, s, ot.Properties{"max_depth": 1}).List(t.Context())
		wantKind(t, err, "disconnected")
	})
}

func TestEachVersionHasItsOwnKey(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		source := newSource(t, s, nil)
		first := offer(t, s, source, "one")
		ot.Equal(t, list(t, newSource(t, s, nil), "a.txt")[0].Key, first.Key)
		if offer(t, s, source, "two").Key == first.Key {
			t.Error("other content with the same size and time has the same key")
		}
		time.Sleep(first.StableFor)
		if offer(t, s, source, "one").Key == first.Key {
			t.Error("the same content, uploaded again after the earliest pickup, has the same key")
		}
	})
}

func TestObjectIsReadAndThenDeleted(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		source := newSource(t, s, nil)
		item := offer(t, s, source, "payment")
		content, err := source.Open(t.Context(), item)
		ot.Check(t, err)
		var got strings.Builder
		for part, err := range content.Parts {
			ot.Check(t, err)
			_, err = io.Copy(&got, part.Reader)
			ot.Check(t, err)
		}
		ot.Check(t, content.Close())
		ot.Equal(t, got.String(), "payment")
		s.holds(t, "payment")
		ot.Check(t, source.Settle(t.Context(), item))
		s.holds(t)
	})
}

func TestNewVersionIsNotReadUnderTheOldKey(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		for _, ignoresConditions := range []bool{false, true} {
			s.ignoresConditions = ignoresConditions
			source := newSource(t, s, nil)
			s.writeBefore("Get", "in/a.txt", "new")
			_, err := source.Open(t.Context(), offer(t, s, source, "old"))
			wantKind(t, err, "gone")
		}
	})
}

func TestSettleSparesAnUnreadVersion(t *testing.T) {
	for name, properties := range map[string]ot.Properties{"delete": nil, "move": moves} {
		t.Run(name, func(t *testing.T) {
			withStore(t, func(t *testing.T, s *memStore) {
				source := newSource(t, s, properties)
				s.writeBefore("Delete", "in/a.txt", "new")
				wantKind(t, source.Settle(t.Context(), offer(t, s, source, "old")), "gone")
				ot.Equal(t, s.objects["in/a.txt"].content, "new")
			})
		})
	}
}

func TestRetriedMoveLeavesOneCopy(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		source := newSource(t, s, ot.With(moves, ot.Properties{"move_name": "{{now:150405}}-{{filename}}"}))
		item := offer(t, s, source, "x")
		s.loseResponse("Copy")
		wantKind(t, source.Settle(t.Context(), item), "disconnected")
		list(t, source, "a.txt")
		time.Sleep(time.Minute) // changes move_name
		ot.Check(t, source.Settle(t.Context(), item))
		list(t, source)
		s.holds(t, "x")
	})
}

func TestMoveDoesNotReplaceAnEarlierCopy(t *testing.T) {
	withStore(t, func(t *testing.T, s *memStore) {
		source := newSource(t, s, moves)
		for _, content := range []string{"one", "two"} {
			ot.Check(t, source.Settle(t.Context(), offer(t, s, source, content)))
		}
		list(t, source)
		s.holds(t, "two", "one")
	})
}
