package health

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestTimelineOfOverlappingMessages(t *testing.T) {
	step := func(kind string, ms int64) apitypes.Step { return apitypes.Step{Kind: kind, At: time.UnixMilli(ms)} }
	timeline := TimelineOf(&apitypes.Message{Journey: []apitypes.Step{
		step("received", 0), step("sent", 20), step("settled", 900), step("resent", 60_000),
		step("received", 25), step("sent", 1525),
	}})
	var got []string
	for _, s := range timeline.Steps {
		got = append(got, s.After)
	}
	want := []string{"", "+20 ms", "+880 ms", "+59 s", "+5 ms", "+1.5 s"}
	if !slices.Equal(got, want) || timeline.Total != "1.5 s" {
		t.Errorf("got %q and %s in total, want %q and 1.5 s", got, timeline.Total, want)
	}
}
