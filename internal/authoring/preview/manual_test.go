package preview

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestManualSelectsTheChangesThatApply(t *testing.T) {
	const (
		folder   = "adapter: file, endpoint: {directory: /in}"
		read     = "{step: convert, with: {from: hl7, to: json}}"
		edit     = folder + ", steps: [" + read + ", {step: transform, with: {program: .}}, {step: convert, with: {from: json, to: hl7}}]"
		csv      = folder + ", steps: [{step: convert, with: {from: csv, to: json, fields: [{name: id}]}}]"
		caught   = folder + `, steps: [{step: transform, with: {program: "(.a > 1)?", strict: true}}]`
		versions = "Versions of a record"
	)
	fifth, sixth := Release{0, 5}, Release{0, 6}
	for _, c := range []struct {
		from     Release
		location string
		want     []string
	}{
		{fifth, folder, []string{versions}},
		{fifth, folder + ", ordered: false, delivery: exactly-once", []string{versions}},
		{fifth, folder + ", ordered: true", nil},
		{fifth, folder + ", delivery: at-least-once", []string{"`delivery: at-least-once`", versions}},
		{fifth, folder + ", delivery: at-least-once, max_in_flight: 4", []string{versions}},
		{fifth, `adapter: queue, endpoint: {broker: "embedded:", queue: a}`, []string{"Versions in a queue", "JetStream locations", "Backlogs", "Suspended broker messages"}},
		{fifth, `adapter: queue, endpoint: {broker: "kafka://a", topic: a}`, []string{"Replays", "AMQP and Kafka locations", "Backlogs", "Suspended broker messages", versions}},
		{fifth, csv, []string{versions}},
		{fifth, edit, []string{"Mappings", "Reading EDI and HL7", versions}},
		{sixth, folder, nil},
		{sixth, csv, []string{"Empty CSV files"}},
		{sixth, edit, []string{"Mappings", "Writing X12 and HL7", "Overwritten EDI and HL7 values"}},
		{sixth, folder + ", steps: [" + read + "]", nil},
		{Release{0, 8}, edit, nil},
		{Release{0, 8}, caught, []string{"Caught checks"}},
		{Release{0, 8}, folder + ", steps: [{step: transform, with: {program_file: map.jq, strict: true}}]", []string{"Caught checks"}},
		{Release{0, 8}, `adapter: http, endpoint: {listen: ":8080", multipart: files}`, []string{"Text after base64"}},
	} {
		file := fmt.Sprintf("receive_locations: {in: {%s, to: [out]}}\nsend_ports: {out: {adapter: file, endpoint: {directory: /out}}}", c.location)
		d, err := config.ParseDeployment("app.yaml", []byte(file), config.Facts{})
		if err != nil {
			t.Fatal(err)
		}
		changes, err := Changes(fairlead.BehaviorChanges, d, nil, c.from)
		var got []string
		for _, change := range changes {
			got = append(got, change.Subject)
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("from %s with %s: got %q, %v, want %q", c.from, c.location, got, err, c.want)
		}
	}
}
