package adapter

import (
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestOnlyOneVersionDeduplicatesAndWarnsWhereArtemisMayListen(t *testing.T) {
	schema, err := sdk.Schema[sendProperties]()
	if err != nil {
		t.Fatal(err)
	}
	table := defaults.Of(schema)
	for _, version := range defaults.Versions {
		if on := table["deduplicate"].At(version) == true; on != (version == "0.7") {
			t.Errorf("deduplicate is %t with the defaults of %s", on, version)
		}
	}
	hazards := defaults.HazardsOf(schema)
	if len(hazards) != 1 {
		t.Fatalf("got the hazards %v, want one", hazards)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("if.json", hazards[0].If); err != nil {
		t.Fatal(err)
	}
	condition := compiler.MustCompile("if.json")
	for broker, want := range map[string]bool{"amqp1://a": true, "amqps1://a": true, "${secret:a}": true, "amqp://a": false, "kafka://a": false, "embedded:": false} {
		warns := func(version string) bool {
			return condition.Validate(table.Apply(version, map[string]any{"broker": broker})) == nil
		}
		if warns("0.7") != want || warns("0.8") {
			t.Errorf("%s: got a warning with 0.7: %t, with 0.8: %t", broker, warns("0.7"), warns("0.8"))
		}
	}
}
