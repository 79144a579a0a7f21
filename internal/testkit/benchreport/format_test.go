package main

import (
	"slices"
	"strings"
	"testing"
)

func TestThroughputRow(t *testing.T) {
	m := parse("cpu: 2 x 3 GHz\nBenchmarkX-2 1 1.25 adapter-syncs 60000 adapter-µs 237.8 files/s 1.06 loop-client-syncs " +
		"1174 loop-files/s 0.75 node-syncs 60.0 node-µs 0.2026 ratio-to-loop\nPASS\n")
	got := strings.Join(throughputCells(row{peer: "loop", unit: "files/s"}, m), "|")
	if want := "238 files/s|loop: 1174|0.20|60.0 µs|60.0 ms|2.00 (1.06)|-"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestBentoColumnsAppearOnlyWithBento(t *testing.T) {
	if header := sections(false)[0].header; slices.Contains(header, "Bento") {
		t.Errorf("without Bento, the header is %q", header)
	}
	s := sections(true)[0]
	m := metrics{"bento-files/s": 400, "ratio-to-bento": 0.5, "node-µs": 60}
	got := map[string]string{}
	for i, cell := range s.cells(row{peer: "loop", unit: "files/s"}, m) {
		got[s.header[i+1]] = cell
	}
	for column, want := range map[string]string{"Bento": "400", "Ratio to Bento": "0.50", "Node CPU": "60.0 µs"} {
		if got[column] != want {
			t.Errorf("%s: got %q, want %q", column, got[column], want)
		}
	}
}
