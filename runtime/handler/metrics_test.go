package handler

import (
	"fmt"
	"math"
	"strings"
	"testing"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

func TestOnlyValidMetricsAreKept(t *testing.T) {
	type metrics = []*adapterpb.Metric
	var manyNames, manyEndpoints metrics
	for i := range protocol.MaxProcessMetrics + 1 {
		manyNames = append(manyNames, &adapterpb.Metric{Name: fmt.Sprint("m", i)})
		manyEndpoints = append(manyEndpoints, &adapterpb.Metric{Name: "m", Endpoint: fmt.Sprint(i)})
	}
	for name, row := range map[string]struct {
		reported metrics
		want     int
	}{
		"none":                {nil, 0},
		"same name elsewhere": {metrics{{Name: "m"}, {Name: "m", Counter: true}, {Name: "m", Receive: true}}, 3},
		"repeated":            {metrics{{Name: "m"}, {Name: "m"}}, 1},
		"bad names":           {metrics{{}, {Name: "m\n"}, {Name: strings.Repeat("m", 65)}, {Name: "m"}}, 1},
		"bad values":          {metrics{{Name: "m", Value: math.NaN()}, {Name: "m", Counter: true, Value: -1}}, 0},
		"long endpoint":       {metrics{{Name: "m", Endpoint: strings.Repeat("e", maxEndpointLabel+1)}}, 0},
		"many names":          {manyNames, protocol.MaxEndpointMetrics},
		"many endpoints":      {manyEndpoints, protocol.MaxProcessMetrics},
	} {
		valid, problem := validMetrics(row.reported)
		allValid := row.want == len(row.reported)
		if len(valid) != row.want || (problem == nil) != allValid {
			t.Errorf("%s: kept %d (%v), want %d", name, len(valid), problem, row.want)
		}
	}
}
