package deployments

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestReturnToOldDefaultsWarnsOfAShorterHistory(t *testing.T) {
	chosen := &pb.Settings{Values: map[string]string{"history.max_age": `"30d"`}}
	for name, c := range map[string]struct {
		state    *pb.State
		from, to string
		want     int
	}{
		"to 0.6":        {&pb.State{HistoryDays: 90}, "0.7", "0.6", 1},
		"to no line":    {&pb.State{HistoryDays: 90}, "0.8", "", 1},
		"to 0.7":        {&pb.State{HistoryDays: 90}, "0.8", "0.7", 0},
		"unchanged":     {&pb.State{HistoryDays: 90}, "0.6", "0.6", 0},
		"older cluster": {&pb.State{}, "0.7", "0.6", 0},
		"chosen period": {&pb.State{HistoryDays: 90, Settings: chosen}, "0.7", "0.6", 0},
	} {
		if got := retentionWarnings(c.state, &config.Deployment{Defaults: c.from}, &config.Deployment{Defaults: c.to}); len(got) != c.want {
			t.Errorf("%s: got %q, want %d warnings", name, got, c.want)
		}
	}
}
