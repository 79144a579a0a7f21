package trailers

import (
	"log/slog"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/notice"
)

func TestTheWarningExpires(t *testing.T) {
	n := Notices{Log: slog.New(slog.DiscardHandler)}
	n.Add("m1", &Policy{First: "SE is wrong"})
	for after, want := range map[time.Duration]int{0: 1, notice.Lifetime + time.Second: 0} {
		if got := n.Warnings(time.Now().Add(after)); len(got) != want {
			t.Errorf("after %v: got %q, want %d warnings", after, got, want)
		}
	}
}
