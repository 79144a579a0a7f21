package chart

import (
	"encoding/xml"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestTrafficCharts(t *testing.T) {
	start := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	traffic := &apitypes.Traffic{Start: start, StepMS: 60_000, Points: []apitypes.TrafficPoint{
		{Messages: 3, Bytes: 1024}, {Finished: 3, LatencyMS: 10, MaxLatencyMS: 20}, {},
		{Messages: 1, Bytes: 512, Failures: 2, Finished: 1, LatencyMS: 50, MaxLatencyMS: 1500},
	}}
	panels := Traffic(traffic, []apitypes.Event{
		{Kind: "deployed", At: start.Add(time.Minute), Text: "<version 2>"}, {Kind: "deployed", At: start.Add(-time.Hour)},
		{Kind: "group-owned", Group: "mine", To: "node-b", Cause: "death", At: start.Add(2 * time.Minute)}, {Kind: "group-owned", Group: "other", At: start},
	}, "mine")
	image := Image("<title>", panels)
	if err := xml.Unmarshal([]byte(image), new(struct{})); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Messages: 4", "Bytes: 1.5 KiB", "Latency: 20 ms mean, 1.5 s max", "Failures: 2"} {
		if !strings.Contains(image, want) {
			t.Errorf("the image lacks %q", want)
		}
	}
	messages := panels[0].SVG()
	for want, count := range map[string]int{
		`<rect `: 2, `<rect x="0.00%" y="20.0" width="20.00%" height="108.0">`: 1, `<rect x="75.00%" y="92.0"`: 1,
		`class="mark `: 2, `&lt;version 2&gt;</title><line x1="25.00%"`: 1, `node-b (death)</title><line x1="50.00%"`: 1,
	} {
		if got := strings.Count(messages, want); got != count {
			t.Errorf("%d times %s, want %d, in %s", got, want, count, messages)
		}
	}
}

func TestEmptySeriesCanBeDrawn(t *testing.T) {
	if image := Image("", Traffic(&apitypes.Traffic{StepMS: 1}, nil, "")) + Sparkline(nil, ""); strings.Contains(image, "NaN") || strings.Contains(image, "Inf") {
		t.Error(image)
	}
}
