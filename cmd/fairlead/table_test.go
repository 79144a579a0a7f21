package main

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// At 80 columns, tables keep their names and highlighted columns, and no row wraps.
func TestTablesFitATerminal(t *testing.T) {
	s := unhealthyNode().status
	s.ReceiveLocations[0].Name = "erp-inbound-invoices-credit-notes"
	for name, show := range map[string]func(*page){
		"locations": func(p *page) { renderLocations(p, s.ReceiveLocations) },
		"hosts":     func(p *page) { p.section("HOSTS", hostHeader, hostRows(s.Hosts)) },
		"tokens": func(p *page) {
			all, _ := tokensNode{}.Tokens(t.Context())
			var rows [][]cell
			for _, token := range all {
				rows = append(rows, tokenRow(&token, *at(1763812800)))
			}
			p.table(tokenHeader, rows)
		},
	} {
		p := &page{terminal: true, columns: 80}
		show(p)
		for line := range strings.Lines(p.String()) {
			if n := utf8.RuneCountInString(strings.TrimSpace(line)); n > 80 {
				t.Errorf("%s: %d characters in %s", name, n, line)
			}
		}
		if name == "locations" && !strings.Contains(p.String(), s.ReceiveLocations[0].Name) {
			t.Errorf("the name is cut:\n%s", p)
		}
	}
}

func TestNarrowDropsColumns(t *testing.T) {
	rows := func() [][]cell {
		return [][]cell{{{text: "orders"}, {text: "-"}, {text: "0"}, {text: "7"}, {text: strings.Repeat("x", 30)}}}
	}
	header := []string{"NAME", "NODE", "HELD", "SENT", "ERROR"}
	for limit, want := range map[int]string{
		100: "NAME NODE HELD SENT ERROR", 50: "NAME HELD SENT ERROR", 44: "NAME SENT ERROR", 30: "NAME SENT ERROR", 5: "NAME",
	} {
		got, cells := narrow(header, rows(), limit)
		if strings.Join(got, " ") != want || limit == 30 && !strings.HasSuffix(cells[0][2].text, "x…") {
			t.Errorf("%d: got %v %v, want %s", limit, got, cells, want)
		}
	}
	if got, _ := narrow(header, nil, 5); len(got) != 1 {
		t.Errorf("an empty table: %v", got)
	}
}

func TestLongErrorDoesNotWidenTable(t *testing.T) {
	node := healthyNode()
	long := strings.Repeat("connection refused, ", 20) + "giving up"
	node.status.Attention = []api.Attention{{Text: "another alert"}}
	node.status.ReceiveLocations[0].LastError = long
	address := serve(t, node)
	row := func(out string) string {
		_, rest, _ := strings.Cut(out, "\nsupplier-orders ")
		line, _, _ := strings.Cut(rest, "\n")
		return line
	}
	terminal := environment{terminal: true, columns: func() int { return 200 }, getenv: func(name string) string { return map[string]string{"NO_COLOR": "1"}[name] }}
	if out := fairleadIn(t, terminal, "status", "--address", address).out; !strings.Contains(row(out), "…") || !strings.Contains(strings.Join(strings.Fields(out), " "), "supplier-orders: "+long) {
		t.Errorf("want a truncated row and the full error below the table, got\n%s", out)
	}
	if out := fairleadIn(t, terminal, "status", "-o", "wide", "--address", address).out; !strings.Contains(row(out), long) {
		t.Errorf("-o wide: want the full error in its row, got\n%s", out)
	}
	// Scripts read one whole row per line.
	if out := fairlead(t, "status", "--address", address).out; !strings.Contains(row(out), long) {
		t.Errorf("piped status: want the full error in its row, got\n%s", out)
	}
	if out := fairlead(t, "location", "list", "--address", address).out; strings.Count(out, "\n") != 2 || !strings.HasSuffix(out, long+"\n") {
		t.Errorf("piped list: want one row that ends with the full error, got\n%s", out)
	}
}

func TestTablesUnescapeOnlyErrors(t *testing.T) {
	const quoted = `"{\"error\":\"expired\"}"`
	p := &page{}
	p.table([]string{"NAME", "LAST-ERROR"}, [][]cell{{{text: quoted}, {text: quoted}}})
	if want := quoted + "  error: expired\n"; !strings.HasSuffix(p.String(), want) {
		t.Errorf("got %q, want it to end in %q", p.String(), want)
	}
	if got, want := withReason(quoted), ": error: expired"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
