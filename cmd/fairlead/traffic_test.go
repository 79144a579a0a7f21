package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestTrafficTableOmitsIdleIntervals(t *testing.T) {
	p := &page{}
	renderTraffic(p, &api.Traffic{Period: api.PeriodHour, StepMS: 60_000, Points: []api.TrafficPoint{
		{Messages: 40}, {}, {Failures: 7}, {Messages: 2},
	}})
	table, totals, _ := strings.Cut(p.String(), "Total")
	if strings.Count(table, "\n") != 4 || !strings.Contains(totals, "42") {
		t.Errorf("want a header, three rows and a total of 42:\n%s", p)
	}
}
