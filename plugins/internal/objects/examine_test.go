package objects_test

import (
	"context"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestWriteTestDetectsIgnoredConditions(t *testing.T) {
	for ignores, want := range map[bool]string{false: "enforces conditions", true: "ignores conditions"} {
		s := newStore()
		s.ignoresConditions = ignores
		open := func(_ context.Context, p objects.Port, env sdk.Env) (sdk.Sink, error) {
			return service.NewSink(p, s, env), nil
		}
		adapter := sdk.Adapter{Name: service.Name, Version: "1.0.0", Summary: "Stores objects in memory.", Send: sdk.Sends(open, sdk.Probes())}
		if report := adaptertest.ExamineWriting(t, adapter, ot.Properties{}); !strings.Contains(report.String(), want) {
			t.Errorf("got %v, want %q", report, want)
		}
		s.holds(t)
		ot.Equal(t, len(s.uploads), 0)
	}
}
