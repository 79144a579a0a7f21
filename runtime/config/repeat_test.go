package config

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/route"
)

const customersTable = `
tables:
  customers:
    defaults: {connections: 2, pattern: null}
    rows:
      globex: {server: globex.example, id: 007, connections: 5, pattern: "*.csv"}
      acme: {server: acme.example, id: ACME}
`

const customersFlow = `
counters:
  number: {for_each: customers, digits: "${row:connections}"}
receive_locations:
  pickup:
    for_each: customers
    adapter: ftp
    endpoint: {address: "${row:server}:21", user: "${row:id}", password: "${secret:${row}}", connections: "${row:connections}", pattern: "${row:pattern}"}
  all:
    adapter: ftp
    endpoint: {address: own.example, names: [first, {for_each: customers, entry: "${row}.csv"}, "$${row}"]}
    to: [{for_each: customers, entry: "out-${row}"}]
send_ports:
  out: {for_each: customers, adapter: queue, endpoint: {broker: "${row:server}"}, counters: ["number-${row}"]}
routes:
  - {for_each: customers, name: own, when: 'location == "pickup-${row}"', to: ["out-${row}"]}
`

func TestTableExpandsToWhatUsersWouldWriteByHand(t *testing.T) {
	const byHand = `
counters: {number-acme: {digits: 2}, number-globex: {digits: 5}}
receive_locations:
  pickup-acme: {adapter: ftp, endpoint: {address: "acme.example:21", user: ACME, password: "${secret:acme}", connections: 2}}
  pickup-globex: {adapter: ftp, endpoint: {address: "globex.example:21", user: "007", password: "${secret:globex}", connections: 5, pattern: "*.csv"}}
  all: {adapter: ftp, endpoint: {address: own.example, names: [first, acme.csv, globex.csv, "$${row}"]}, to: [out-acme, out-globex]}
send_ports:
  out-acme: {adapter: queue, endpoint: {broker: acme.example}, counters: [number-acme]}
  out-globex: {adapter: queue, endpoint: {broker: globex.example}, counters: [number-globex]}
routes:
  - {name: own-acme, when: 'location == "pickup-acme"', to: [out-acme]}
  - {name: own-globex, when: 'location == "pickup-globex"', to: [out-globex]}
`
	want := mustParse(t, byHand)
	d := mustParse(t, customersTable+customersFlow)
	wantLines(t, d.Warnings)
	lines, err := Difference(want, d, testFacts().Adapters)
	if err != nil || len(lines) > 0 {
		t.Errorf("the expansion differs: %q, %v", lines, err)
	}
	got := fmt.Sprint(d.ReceiveLocations["pickup-acme"].Repetition, d.ReceiveLocations["all"].Repetition, d.SendPorts["out-globex"].Repetition, d.Routes[1].Repetition)
	if want := "{customers pickup-*} { } {customers out-*} {customers own-*}"; got != want {
		t.Errorf("got repetitions %s, want %s", got, want)
	}

	printed, err := Expand("app.yaml", file(customersTable+customersFlow))
	if err != nil {
		t.Fatal(err)
	}
	if !mustParse(t, string(printed)).SameAs(want) {
		t.Errorf("the printed expansion is another deployment:\n%s", printed)
	}
}

func TestRowsDoNotAffectEachOther(t *testing.T) {
	before := mustParse(t, customersTable+customersFlow)
	lines := strings.Split(strings.TrimSpace(customersTable), "\n")
	lines[4], lines[5] = lines[5], lines[4]
	if !mustParse(t, strings.Join(lines, "\n")+customersFlow).SameAs(before) {
		t.Error("reordering the rows has changed the deployment")
	}

	renamed := mustParse(t, strings.Replace(customersTable, "      acme:", "      zenith:", 1)+customersFlow)
	if changes, _ := Difference(before, renamed, testFacts().Adapters); strings.Contains(fmt.Sprint(changes), "was out-globex") {
		t.Errorf("another row's list entry counts as changed, because it has moved: %q", changes)
	}

	after := mustParse(t, customersTable+"      beta: {server: beta.example, id: B}\n"+customersFlow)
	changes, _ := Difference(before, after, testFacts().Adapters)
	for _, line := range changes {
		isShared := strings.HasPrefix(line, "receive location all:") || strings.HasPrefix(line, " ")
		if !isShared && !strings.HasSuffix(line, "-beta: added") {
			t.Errorf("a new row has caused this change: %s", line)
		}
	}
}

func TestValueStaysOneValueInACondition(t *testing.T) {
	for _, value := range []string{`A" || true || "`, `O'Brien`, `back\slash\`, "two\nlines", `""" // `, "Zürich", "0042"} {
		for _, when := range []string{
			`context["id"] == "${row:id}"`,
			`context["id"] == '${row:id}'`,
			`context["id"] == """${row:id}"""`,
			`context["id"] == ${row:id}`,
			`context["id"] in ${row:ids}`,
			`"<" + context["id"] + "\">" == "<${row:id}\">"`,
			"// the partner's ${row:id}\ncontext[r'id'] == ${row:id}",
		} {
			d := mustParse(t, fmt.Sprintf(`
tables: {t: {defaults: {id: %[1]s, ids: [x, %[1]s]}, rows: {a: }}}
receive_locations: {in: {adapter: ftp, endpoint: {address: a}}}
send_ports: {out: {adapter: file}}
routes: [{for_each: t, when: %s, to: [out]}]`, asJSON(t, value), asJSON(t, when)))
			condition, err := route.CompileCondition(d.Routes[0].When)
			if err != nil {
				t.Fatal(err)
			}
			for id, want := range map[string]bool{value: true, "other": false} {
				if got, err := condition.Matches(route.Message{Context: map[string]string{"id": id}}); got != want || err != nil {
					t.Errorf("%s with id %q: got %v, %v; want %v", d.Routes[0].When, id, got, err, want)
				}
			}
		}
	}
}

func TestMistakesWithTables(t *testing.T) {
	const acme = "for tables.customers.rows.acme (app.yaml:6:7)"
	for _, tt := range []struct{ old, with, want string }{
		{"server: acme.example, ", "", "app.yaml:14:25: receive_locations.pickup.endpoint.address: " + acme + ": column server has no value; add it to the row, or to the table's defaults"},
		{"server: acme.example", "server: ", "column server has no value"},
		{"id: ACME", "id: ACME, connections: 99", "app.yaml:14:107: receive_locations.pickup.endpoint.connections: " + acme + ": is 99"},
		{"id: ACME", "id: ACME, patern: x", "app.yaml:6:46: tables.customers.rows.acme.patern: is not used; did you mean pattern?"},
		{"id: ACME", `id: "${row}"`, "tables.customers.rows.acme.id: cannot refer to its row"},
		{"adapter: queue,", "adapter: queue, rate: fast,", "send_ports.out.rate: " + acme + " and 1 other row: "},
		{"${row:id}", "${row:di}", `app.yaml:14:51: receive_locations.pickup.endpoint.user: table customers has no column "di"`},
		{"${row:id}", "a${row:pattern}", acme + ": ${row:pattern} is null"},
		{"server: acme.example", "server: [a]", "is a list and cannot be part of a string"},
		{`"$${row}"]`, "5]", "receive_locations.all.endpoint.names[2]: is the number 5"},
		{`"$${row}"]`, `"${row}"]`, "receive_locations.all.endpoint.names[2]: refers to a row, but is not repeated"},
		{`entry: "out-${row}"`, `entry: "ot-${row}"`, "receive_locations.all.to[0].entry: " + acme + `: there is no send port "ot-acme"`},
		{"out: {for_each: customers", "out: {for_each: costumers", `there is no table "costumers"; did you mean customers?`},
		{"out: {for_each: customers", "out: {for_each: [a, b]", "must be the name of a table"},
		{`counters: ["number-${row}"]`, "counters: [{for_each: customers, entry: x}]", "cannot be used within an entry that has for_each"},
		{"  all:", "  pickup-acme:", "receive_locations.pickup: " + acme + ": the name pickup-acme is already in use"},
		{"      acme:", "      ACME:", `tables.customers.rows.ACME: "ACME" is not a valid key`},
		{"    rows:", "    rws:", "tables.customers.rows: must be a mapping with at least one row"},
		{"    defaults:", "    default:", "tables.customers.default: unknown key"},
		{`{broker: "${row:server}"}`, `{"${row}": x}`, "a key cannot refer to a row"},
		{`address: "${row:server}:21", user: "${row:id}", password: "${secret:${row}}", connections: "${row:connections}", pattern: "${row:pattern}"`, "address: a",
			"is the same source as receive_locations.pickup.endpoint (app.yaml:14:5) " + acme},
		{"adapter: queue,", "adapter: queue, batch: {format: cvs},", "send_ports.out.batch"},
		{"adapter: queue,", "adapter: queue, batch: {format: csv}, in_doubt: x,", "send_ports.out.in_doubt: " + acme + " and 1 other row"},
	} {
		source := strings.Replace(customersTable+customersFlow, tt.old, tt.with, 1)
		if _, err := ParseDeployment("app.yaml", file(source), testFacts()); !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%s: got %v\nwant %s", tt.with, err, tt.want)
		}
	}
}

func TestValueCannotEndAQuotedPartOfAnotherLanguage(t *testing.T) {
	for text, refused := range map[string]bool{
		`SELECT '${row:name}'`:  true,
		`{name: "${row:name}"}`: false,
		`For ${row:name}`:       false,
	} {
		_, err := Expand("app.yaml", fmt.Appendf(nil, `{tables: {t: {rows: {a: {name: O'Brien}}}}, send_ports: {p: {for_each: t, endpoint: {when: %q}}}}`, text))
		if got := strings.Contains(fmt.Sprint(err), "could end a quoted part"); got != refused || err != nil && !refused {
			t.Errorf("%s: got %v, want refused: %v", text, err, refused)
		}
	}
	_, err := Expand("app.yaml", []byte(`{tables: {t: {rows: {a: {name: O'Brien}}}}, routes: [{for_each: t, when: "a == r'${row:name}'"}]}`))
	if !strings.Contains(fmt.Sprint(err), "could end a quoted part") {
		t.Errorf("a raw string: got %v, want an error", err)
	}
}

func TestFindingsNameTheRowInItsOwnFile(t *testing.T) {
	m, err := Merge([]Part{
		{Name: "app.yaml", Data: file(customersFlow)},
		{Name: "customers.yaml", Data: file(customersTable)},
		{Name: "beta.yaml", Data: file("\n# A new customer\ntables: {customers: {rows: {beta: {server: b, id: B, connections: 99}}}}")},
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, err = ParseDeployment(m.Name, m.Data, testFacts())
	var found Findings
	if !errors.As(err, &found) {
		t.Fatalf("got %v, want findings", err)
	}
	const want = "app.yaml:7:107: receive_locations.pickup.endpoint.connections: for tables.customers.rows.beta (beta.yaml:2:29): is 99"
	if got := m.Place(found).Error(); !strings.Contains(got, want) {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func TestUnusedTablesAndColumnsAreWarnings(t *testing.T) {
	source := strings.Replace(customersTable, "id: ACME", "id: ACME, contact: Pat", 1) + "  spare: {}\n" + customersFlow
	wantLines(t, mustParse(t, source).Warnings,
		"app.yaml:6:46: warning: tables.customers.rows.acme.contact: is not used; refer to it as ${row:contact}, or make it a comment",
		"app.yaml:7:3: warning: tables.spare: is not used; add for_each: spare to an entry, or remove the table")
}

func TestAdapterKeepsItsOwnForEachInAFileWithoutTables(t *testing.T) {
	d := mustParse(t, `
receive_locations: {in: {adapter: ftp, endpoint: {address: a}, to: [out]}}
send_ports: {out: {adapter: file, endpoint: {jobs: [{for_each: line}]}}}`)
	if got := asJSON(t, d.SendPorts["out"].Endpoint); got != `{"jobs":[{"for_each":"line"}]}` {
		t.Errorf("got %s", got)
	}
}

func TestRouteCannotNameATableInAFileWithoutAny(t *testing.T) {
	for _, source := range []string{"routes: [{for_each: t, to: [a]}]", "send_ports: {a: {response_routes: [{for_each: t, to: [a]}]}}"} {
		if _, err := Expand("app.yaml", []byte(source)); !strings.Contains(fmt.Sprint(err), `there is no table "t"`) {
			t.Errorf("%s: got %v, want an error about the table", source, err)
		}
	}
}

func TestRedactedHidesSecretsInTables(t *testing.T) {
	source := strings.NewReplacer("${secret:${row}}", "${row:password}", "pattern: null", "pattern: null, password: hunter22").Replace(customersTable + customersFlow)
	out, err := Redacted("app.yaml", file(source), testFacts().Adapters)
	if err != nil || bytes.Contains(out, []byte("hunter22")) || !bytes.Contains(out, []byte("pickup-acme")) {
		t.Errorf("got %s, %v", out, err)
	}
}

func TestExpansionIsLimited(t *testing.T) {
	var rows strings.Builder
	for i := range 20_000 {
		fmt.Fprintf(&rows, "r%d: ,", i)
	}
	for _, port := range []string{
		"description: " + strings.Repeat("x", 400_000),
		"description: " + strings.Repeat("${row:long}", 30_000),
	} {
		source := fmt.Sprintf("tables: {t: {defaults: {long: %s}, rows: {%s}}}\nsend_ports:\n  p:\n    for_each: t\n    %s", strings.Repeat("x", 100_000), &rows, port)
		if _, err := ParseDeployment("app.yaml", []byte(source), testFacts()); !strings.Contains(fmt.Sprint(err), "tables expand the deployment beyond") {
			t.Errorf("got %.300v, want an error about the size", err)
		}
	}
}

func manyCustomers(n int) []byte {
	var rows strings.Builder
	for i := range n {
		fmt.Fprintf(&rows, "      c%d: {server: s%[1]d.example, id: C%[1]d}\n", i)
	}
	return file(customersTable + rows.String() + customersFlow)
}

func TestValidationAllocatesInProportionToTheTable(t *testing.T) {
	allocations := func(rows int) float64 {
		source := manyCustomers(rows)
		return testing.AllocsPerRun(1, func() {
			if _, err := ParseDeployment("app.yaml", source, testFacts()); err != nil {
				t.Fatal(err)
			}
		})
	}
	if small, large := allocations(30), allocations(300); large > 11*small {
		t.Errorf("got %.0f allocations for 30 rows and %.0f for 300, want at most eleven times as many", small, large)
	}
}

func BenchmarkParseTable(b *testing.B) {
	for _, rows := range []int{30, 300, 900} {
		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			source := manyCustomers(rows)
			for b.Loop() {
				if _, err := ParseDeployment("app.yaml", source, testFacts()); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// expandCell returns the expansion of a port's settings for one cell, c, or its errors.
func expandCell(cell, port string) string {
	out, err := Expand("app.yaml", fmt.Appendf(nil, "tables: {t: {rows: {a: {c: %s}}}}\nsend_ports: {p: {for_each: t, %s}}", cell, port))
	if err != nil {
		return err.Error()
	}
	return string(out)
}

func TestCellReachesAnAdapterAsItWasTyped(t *testing.T) {
	for cell, want := range map[string]string{
		"+4930123456": `"+4930123456"`, "12E3": `"12E3"`, "0x1F": `"0x1F"`, "1_000": `"1_000"`, "007": `"007"`,
		"40123450000091234567890": `"40123450000091234567890"`, "[+49, {a: 1.10}]": `["+49",{"a":1.10}]`,
		"1.10": "1.10", "0.1234567890123456789": "0.1234567890123456789", "-5": "-5", "2.5": "2.5", "9007199254740993": "9007199254740993", "true": "true",
	} {
		d := mustParse(t, fmt.Sprintf(`
tables: {t: {rows: {a: {c: %s}}}}
receive_locations: {in: {adapter: ftp, endpoint: {address: a}, to: [out-a]}}
send_ports: {out: {for_each: t, adapter: file, endpoint: {v: "${row:c}"}}}`, cell))
		if got := asJSON(t, d.SendPorts["out-a"].Endpoint["v"]); got != want {
			t.Errorf("%s: got %s, want %s", cell, got, want)
		}
	}
	if got := expandCell("1.10", `endpoint: {v: "${row:c}"}`); !strings.Contains(got, "v: 1.10\n") {
		t.Errorf("the expansion has another value:\n%s", got)
	}
}

func TestCellStaysOneValueInAQuery(t *testing.T) {
	for _, c := range []struct{ url, cell, want string }{
		{"https://h/in?buyer=${row:c}&x=1", `"C&A+B #1; 5%"`, "https://h/in?buyer=C%26A%2BB%20%231%3B%205%25&x=1"},
		{"${env:BASE}&buyer=a-${row:c}", "C&A", "&buyer=a-C%26A"},
		{"https://h/?a=${row:c}", `"a@b.example/c:d"`, "?a=a@b.example/c:d"},
		{"https://h/?a=${row:c}", `"${secret:key}+{{ custom.id }}"`, "?a=${secret:key}%2B{{ custom.id }}"},
		{"https://h/?a=${row:c}", "C%26A", "write the value itself"},
		{"https://h/?${row:c}", "a=1&b=C%26A", "?a=1&b=C%26A"},
		{"https://h/${row:c}?a=1", "C&A/in", "/C&A/in?a=1"},
	} {
		if got := expandCell(c.cell, fmt.Sprintf("endpoint: {url: %q}", c.url)); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestCellNeverBecomesSQL(t *testing.T) {
	const refused = `set parameters: {name: {value: "${row:COLUMN}"}}`
	for _, c := range []struct{ setting, sql, cell, want string }{
		{"statement", "VALUES ('${row:c}')", "O'Brien Ltd", "VALUES ('O''Brien Ltd')"},
		{"query", "WHERE a = 'it''s ${row:c}'", "O'Brien", "'it''s O''Brien'"},
		{"statement", "INSERT INTO shop.orders_${row:c} VALUES (1)", "eu_2", "shop.orders_eu_2 "},
		{"statement", `INSERT INTO "${row:c}" VALUES (1)`, "Order Lines", `"Order Lines"`},
		{"statement", "VALUES (10 - ${row:c})", "-5.5", "10 - -5.5"},
		{"statement", "VALUES (10-${row:c})", "-5", refused},
		{"statement", "VALUES (${row:c})", `"1,5"`, refused},
		{"statement", "-- the partner's row\nVALUES (${row:c}, 'a')", "1 OR 2", refused},
		{"statement", "VALUES ('${row:c}')", `'a\'`, refused},
		{"statement", "VALUES (1) /* ${row:c} */", `"a */ b"`, refused},
		{"query", "SELECT * FROM orders_${row:c}", "acme-eu", "make the whole query a column"},
		{"query", "${row:c}", "SELECT * FROM a WHERE b = 'c'", "SELECT * FROM a WHERE b = 'c'"},
	} {
		if got := expandCell(c.cell, fmt.Sprintf("adapter: sql, endpoint: {%s: %q}", c.setting, c.sql)); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
	if got := expandCell("a b", `adapter: http, endpoint: {query: "x ${row:c}"}`); !strings.Contains(got, "x a b") {
		t.Errorf("another adapter's query: got %s", got)
	}
}
