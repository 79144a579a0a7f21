package main

import (
	"fmt"
	"strconv"
	"strings"
)

// metrics holds a benchmark's results by unit.
type metrics map[string]float64

// parse returns the metrics in the output of one benchmark. It is empty if the benchmark did not run.
func parse(output string) metrics {
	m := metrics{}
	for line := range strings.Lines(output) {
		if !strings.HasPrefix(line, "Benchmark") {
			continue
		}
		fields := strings.Fields(line) // the name, the iterations, then pairs of value and unit
		for i := 2; i+1 < len(fields); i += 2 {
			if value, err := strconv.ParseFloat(fields[i], 64); err == nil {
				m[fields[i+1]] = value
			}
		}
	}
	return m
}

const notMeasured = "-"

// sum formats the total of the named metrics.
func (m metrics) sum(unit string, names ...string) string {
	total, decimals := 0.0, 2
	for _, name := range names {
		value, ok := m[name]
		if !ok {
			return notMeasured
		}
		total += value
	}
	if unit == "µs" && total >= 10_000 {
		unit, total = "ms", total/1000
	}
	switch {
	case total >= 100, total == 0:
		decimals = 0
	case total >= 10:
		decimals = 1
	}
	return strings.TrimSpace(fmt.Sprintf("%.*f %s", decimals, total, unit))
}

func throughputCells(r row, m metrics) []string {
	peer := r.peer + ": " + m.sum("", r.peer+"-"+r.unit)
	return append([]string{m.sum(r.unit, r.unit), peer, m.sum("", "ratio-to-"+r.peer)}, costCells(r, m)...)
}

func camelCells(_ row, m metrics) []string {
	return []string{
		m.sum("msgs/s", "msgs/s"), m.sum("", "camel-msgs/s"), m.sum("", "ratio-to-camel"),
		m.sum("µs", "µs") + ", " + m.sum("µs", "camel-µs"), m.sum("MiB", "MiB") + ", " + m.sum("MiB", "camel-MiB"),
	}
}

func killCells(_ row, m metrics) []string {
	cell := func(prefix string) string {
		if _, ok := m[prefix+"messages"]; !ok {
			return notMeasured
		}
		return fmt.Sprintf("%.0f lost, %.0f duplicated, %.0f incomplete of %.0f",
			m[prefix+"lost"], m[prefix+"duplicated"], m[prefix+"incomplete"], m[prefix+"messages"])
	}
	return []string{cell(""), cell("camel-")}
}

func latencyCells(r row, m metrics) []string {
	return append([]string{m.sum("ms", "median-ms"), m.sum("ms", "max-ms")}, costCells(r, m)...)
}

func floorCells(_ row, m metrics) []string {
	return []string{
		m.sum("msgs/s", "msgs/s"), m.sum("µs", "total-µs"),
		m.sum("", "total-syscalls"), m.sum("", "total-switches"), m.sum("", "total-allocations"),
	}
}

func ledgerCells(_ row, m metrics) []string {
	return []string{m.sum("msgs/s", "msgs/s"), m.sum("µs", "µs/msg")}
}

func failoverCells(r row, m metrics) []string {
	return []string{m.sum("ms", "median-ms"), m.sum("ms", "max-ms")}
}

func costCells(r row, m metrics) []string {
	ofPeer := func(name string) string {
		if value := m.sum("", r.peer+"-"+name); value != notMeasured {
			return " (" + value + ")"
		}
		return ""
	}
	return []string{
		m.sum("µs", "node-µs"), m.sum("µs", "adapter-µs"),
		m.sum("", "node-syncs", "adapter-syncs") + ofPeer("client-syncs"),
		m.sum("", "round-trips") + ofPeer("round-trips"),
	}
}

// formatRow returns a line of a Markdown table. The widths are fixed, so that each row can be
// printed as soon as it is measured.
func formatRow(title string, cells ...string) string {
	line := fmt.Sprintf("| %-42s |", title)
	for _, cell := range cells {
		line += fmt.Sprintf(" %-12s |", cell)
	}
	return line
}
