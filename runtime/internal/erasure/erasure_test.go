package erasure

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestPlanFollowsRelatives(t *testing.T) {
	const done, open = api.MessageSettled, api.MessageSuspended
	history := map[string]Relatives{
		"item":      {State: done, Derived: []string{"part1", "part2", "lost", "copy"}},
		"part1":     {State: done, Cause: "item", Derived: []string{"response"}},
		"part2":     {State: done, Cause: "item"},
		"response":  {State: done, Cause: "part1"},
		"copy":      {State: open},
		"open-item": {State: open, Derived: []string{"done-part"}},
		"done-part": {State: done, Cause: "open-item"},
		"new":       {State: done},
	}
	lookup := func(_ context.Context, ids []string) (map[string]Relatives, error) {
		found := maps.Clone(history)
		maps.DeleteFunc(found, func(id string, _ Relatives) bool { return !slices.Contains(ids, id) })
		return found, nil
	}
	for match, want := range map[string]string{
		"item":      "[item lost part1 part2 response] [copy]",
		"part2":     "[item part2] []",
		"response":  "[item part1 response] []",
		"open-item": "[] [open-item]",
		"done-part": "[] [done-part]",
		"new":       "[] []",
	} {
		matches := []api.Message{{ID: match, State: history[match].State}}
		p, err := NewPlan(t.Context(), matches, func(id string) bool { return id != "new" }, lookup)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(slices.Sorted(maps.Keys(p.Locations)), slices.Sorted(maps.Keys(p.Unfinished))); got != want {
			t.Errorf("%s: got %s, want %s", match, got, want)
		}
	}
}

func TestErasureSurvivesFailuresUntilItExpires(t *testing.T) {
	dir, failure, calls := t.TempDir(), errors.New("the disk is full"), 0
	start := func() *Service {
		list, err := Open(dir, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		return New(Config{
			Node: "a", List: list, MaxAge: func() time.Duration { return time.Hour },
			Peers: func() map[string]bool { return map[string]bool{"b": false} },
			Erase: func(context.Context) error { calls++; return failure },
		})
	}
	s := start()
	if err := errors.Join(s.Add([]string{"m1"}), os.WriteFile(filepath.Join(dir, "damaged"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(s.Confirm(t.Context())), "[{b is down} {a has failed: the disk is full}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	s, failure, calls = start(), nil, 0
	if err := errors.Join(s.apply(t.Context()), s.apply(t.Context())); err != nil || calls != 1 || !s.cfg.List.Messages()["m1"] {
		t.Errorf("after a restart: %d calls for %v: %v", calls, s.cfg.List.Messages(), err)
	}
	s.cfg.List.expire(time.Now().Add(time.Hour))
	if len(s.cfg.List.Messages()) != 1 {
		t.Error("the erasure has expired before the history")
	}
	s.cfg.List.expire(time.Now().Add(3 * time.Hour))
	if got := start().cfg.List.Messages(); len(got) > 0 {
		t.Errorf("%v has not expired", got)
	}
}
