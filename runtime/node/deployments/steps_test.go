package deployments

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestSettingsThatAnEarlierReleaseAddedAreNoChangeOfSteps(t *testing.T) {
	before, err := config.DecodeStored(&pb.Deployment{
		Name:   "app.yaml",
		Source: []byte(`receive_locations: {in: {adapter: file, steps: [{step: validate, with: {format: json}}]}}`),
		Parsed: []byte(`{"defaults": "0.8", "step_adapters": {"validate": "steps"},
"receive_locations": {"in": {"adapter": "file", "steps": [{"step": "validate", "with": {"format": "json", "skip_delimiter_spaces": true}}]}}}`),
	})
	if err != nil {
		t.Fatal(err)
	}
	s := &pb.State{Locations: map[string]*pb.Location{"in": {Fates: map[string]*pb.Fate{"open": {State: pb.Fate_SUSPENDED}}}}}
	for format, want := range map[string]int{"json": 0, "xml": 1} {
		steps := []config.Step{{Step: "validate", With: map[string]any{"format": format}}}
		to := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{"in": {Steps: steps}}}
		e := redeployment{to: to, records: map[string]string{"in": "in"}, undecided: ledger.UndecidedOf(s)}
		if got := e.changedSteps(before); len(got) != want {
			t.Errorf("format %s: got %q, want %d effects", format, got, want)
		}
	}
}
