package exchange

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	"github.com/fairlead-io/fairlead/runtime/internal/outputs"
)

func TestOnlyOutputThatDiffersIsArchivedAndFailuresAreIgnored(t *testing.T) {
	for _, c := range []struct {
		keep  bool
		steps []testStep
		want  []string
	}{
		{keep: false},
		{keep: true, want: []string{"bank a,b!"}},
		{keep: true, steps: []testStep{splitting(",")}, want: []string{"archive a", "archive b", "bank a!", "bank b!"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.items["one"] = "a,b"
			var got []string
			w.configure = func(cfg *Config) {
				cfg.Keep = func(context.Context, *Message, manifest.Findings) error { return nil }
				cfg.ArchiveOutput = func(_ context.Context, o outputs.Output) error {
					w.mu.Lock()
					defer w.mu.Unlock()
					got = append(got, o.Port+" "+string(o.Part.GetInline()))
					return errBroken
				}
			}
			w.useSteps(func(l *Location) { l.Keep = c.keep }, c.steps...)
			e, s := w.owner(map[string]PortPolicy{"archive": {}, "bank": {Steps: chainOf(t, appending("!"))}})
			defer e.Close()
			s.list()
			waitIdle()
			if slices.Sort(got); !slices.Equal(got, c.want) || w.left() > 0 {
				t.Errorf("archived %q with %d items left, want %q and none", got, w.left(), c.want)
			}
		})
	}
}
