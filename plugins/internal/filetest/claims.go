package filetest

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

var claiming = map[string]any{"claim": true}

// SuccessorAdoptsClaims checks that a new owner takes over a claimed file, and that the former owner
// can no longer list or settle it.
func SuccessorAdoptsClaims(t *testing.T, site Site) {
	Put(t, site.Dir, "a b.edi", "content")
	former, successor := site.owner(t, 1, claiming), site.owner(t, 2, claiming)
	item := site.list(t, former)["a b.edi"]
	WantContent(t, former, item, "content")
	Put(t, site.Dir, "a b.edi", "the writer's next one")

	items, err := successor.List(callContext(t))
	if err != nil || len(items) != 2 {
		t.Fatalf("listed %+v, %v; want the claimed file and the new one", items, err)
	}
	at := slices.IndexFunc(items, func(i sdk.Item) bool { return i.Key == item.Key })
	if at < 0 {
		t.Fatalf("the successor lists %+v, and not %s", items, item.Key)
	}
	WantContent(t, successor, items[at], "content")
	if err := former.Settle(callContext(t), item); err == nil {
		t.Error("the former owner has settled what its successor reads")
	}
	if late := site.list(t, former); len(late) != 1 {
		t.Errorf("the former owner lists %+v, want the new file only", late)
	}
	for _, i := range []sdk.Item{items[at], items[1-at]} {
		must(t, successor.Settle(callContext(t), i))
	}
	site.wantEmpty(t)
}

// ClaimSurvivesLostReply checks that the next attempt finds a claimed file if the connection broke
// before the reply to the rename.
func ClaimSurvivesLostReply(t *testing.T, site Site) {
	Put(t, site.Dir, "a.edi", "content")
	s := site.owner(t, 1, claiming)
	item := site.list(t, s)["a.edi"]
	claimed, err := files.NewClaims(envAt(1)).Path("a.edi", item.Key)
	must(t, err)
	must(t, os.Rename(filepath.Join(site.Dir, "a.edi"), filepath.Join(site.Dir, claimed)))
	WantContent(t, s, item, "content")
	must(t, s.Settle(callContext(t), item))
}

// FileChangedBeforeClaimIsDetected checks that a file that changed after its listing becomes a new item.
func FileChangedBeforeClaimIsDetected(t *testing.T, site Site) {
	Put(t, site.Dir, "a.edi", "short")
	s := site.owner(t, 1, claiming)
	item := site.list(t, s)["a.edi"]
	Put(t, site.Dir, "a.edi", "longer than it was")
	if _, err := read(t, s, item); !sdk.IsGone(err) {
		t.Fatalf("read: %v, want a Gone error for the listed version", err)
	}
	next := site.list(t, s)["a.edi"]
	WantContent(t, s, next, "longer than it was")
	must(t, s.Settle(callContext(t), next))
}

// SubdirectoriesDoneFilesAndMoves checks max_depth, done_file and move_to in combination.
func SubdirectoriesDoneFilesAndMoves(t *testing.T, site Site) {
	for _, name := range []string{"top.edi", "de/x y/a.edi", "de/b.edi", "archive/c.edi", ".hidden/d.edi", "skip/e.edi"} {
		Put(t, site.Dir, name, name)
		Put(t, site.Dir, name+".done", "")
	}
	Put(t, site.Dir, "fr/not-yet.edi", "")
	s := site.owner(t, 1, map[string]any{
		"max_depth": 2, "exclude_directories": []string{"sk*"}, "done_file": "{{name}}.done", "sort": "name",
		"after_delivery": "move", "move_to": "archive/{{now:2006}}",
		"move_name": "{{" + site.Protocol + ".size}}-{{" + site.Protocol + ".name}}",
	})
	items := site.list(t, s)
	if got, want := slices.Sorted(maps.Keys(items)), []string{"a.edi", "b.edi", "top.edi"}; !slices.Equal(got, want) {
		t.Fatalf("listed %q, want %q", got, want)
	}
	if got := items["a.edi"].Context[site.Protocol+".path"]; got != "de/x y/a.edi" {
		t.Errorf("the path is %q", got)
	}
	for _, item := range items {
		WantContent(t, s, item, item.Context[site.Protocol+".path"])
		must(t, s.Settle(callContext(t), item))
	}
	moved, err := filepath.Glob(filepath.Join(site.Dir, "archive/2*/de/x y/12-a.edi"))
	if err != nil || len(moved) != 1 {
		t.Errorf("a.edi was moved to %q, %v", moved, err)
	}
	for _, gone := range []string{"top.edi", "top.edi.done", "de/b.edi", "de/b.edi.done"} {
		if _, err := os.Lstat(filepath.Join(site.Dir, gone)); err == nil {
			t.Errorf("%s is still there", gone)
		}
	}
	if again := site.list(t, s); len(again) > 0 {
		t.Errorf("then listed %+v", again)
	}
}
