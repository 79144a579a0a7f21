package transform

import (
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

var files = map[string][]byte{
	"map.jq":    []byte("\ufeff# saved by Notepad\r\n{b: .a}\r\n"),
	"units.csv": []byte("\ufeffcode;name\r\n01;piece\r\n2;box\r\n"),
	"twice.csv": []byte("code,name\n1,a\n1,b\n"),
	"vat.json":  []byte(`{"DE": {"rate": 0.190, "id": 1}, "XX": null}`),
}

// open takes the other settings as they are written in a deployment.
func open(t testing.TB, program, settings string) (*steptest.Step, error) {
	t.Helper()
	with := map[string]any{"program": program}
	if err := yaml.Unmarshal([]byte("{"+settings+"}"), &with); err != nil {
		t.Fatal(err)
	}
	return steptest.Open(t, Step(), steptest.Config{With: with, Files: files})
}

func mustOpen(t testing.TB, program, settings string) *steptest.Step {
	t.Helper()
	s, err := open(t, program, settings)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func run(t testing.TB, s *steptest.Step, content string) (string, error) {
	properties := map[string]string{"custom.shop": "north", "fairlead.received_at": "2026-03-01T23:30:00.5Z", "fairlead.redelivered": "true"}
	out, err := s.Run(t.Context(), steptest.Input{Name: "a.json", Context: properties, Content: []byte(content)})
	switch {
	case err != nil:
		return "", err
	case out[0].Dropped != "":
		return "dropped", nil
	}
	return strings.TrimSuffix(string(out[0].Content), "\n"), nil
}

const tables = "tables: {units: units.csv, vat: ./vat.json}"

func TestResults(t *testing.T) {
	t.Setenv("TZ", "Asia/Tokyo")
	long := `"` + strings.Repeat(`é\n`, chunkBytes) + `"`
	for _, c := range []struct{ program, settings, input, want string }{
		{".", "", `{"z": 19.90, "a": [9007199254740993, 1e400, "\ud83d\ude00"]}`, `{"z":19.90,"a":[9007199254740993,1e400,"😀"]}`},
		{".", "", long, long},
		{"", "program_file: map.jq, encoding: windows-1252", "{\"a\": \"M\xfcller\"}", `{"b":"Müller"}`},
		{`[$context["custom.shop"], $filename, $record]`, "input: lines", "\ufeff1\r\n\r\n2", `["north","a.json",1]` + "\n" + `["north","a.json",2]`},
		{`[now, (now | strflocaltime("%d %H")), env, $context["fairlead.redelivered"]]`, "", "1", `[1772407800.5,"01 23",{},null]`},
		{`[lookup("units"; "01", 2).name, lookup("vat"; "DE", "XX"), lookup("vat"; "FR"; .), ($tables | keys)]`, tables, "7", `["piece","box",{"rate":0.190,"id":1},null,7,["units","vat"]]`},
		{`lookup("p"; .)`, `inline_tables: {p: [{key: a}, {key: "01", id: 9007199254740993, name: 'O"Brien'}]}`, `"01"`, `{"id":9007199254740993,"key":"01","name":"O\"Brien"}`},
		{`[decimal_mul(.; 3), decimal_add(0.10; "0.2"), decimal_sub(1; .), decimal_div(.; 3; 2), decimal_cmp(.; 19.900000000000000001)]`, "", "19.90", "[59.70,0.30,-18.90,6.63,-1]"},
		{`[decimal_sum, (.[0] | decimal, decimal_round(2), decimal_round(2; "half_even")), -1.50]`, "", `["01.005", 2]`, "[3.005,1.005,1.01,1.00,-1.50]"},
		{`[order_keys(["c", "x"]), ., required(.a)]`, "", `{"b":1,"a":false,"c":3}`, `[{"c":3,"b":1,"a":false},{"b":1,"a":false,"c":3},false]`},
		{"select(. > 1)", "input: array, on_no_output: skip", "[1, 2, 3]", "[\n2,\n3\n]"},
		{"empty", "input: array, on_no_output: skip", "[1]", "dropped"},
		{".", "input: lines, on_empty: drop", "\n", "dropped"},
		{".", "input: array, on_empty: keep", "[ ]", "[]"},
		{".[] | @csv", "output: text", `[[1.50, "a"], [2]]`, "1.50,\"a\"\n2"},
	} {
		if got, err := run(t, mustOpen(t, c.program, c.settings), c.input); got != c.want || err != nil {
			t.Errorf("%s: got %.200s, %v; want %.200s", c.program, got, err, c.want)
		}
	}
}

func TestFailures(t *testing.T) {
	for _, c := range []struct{ program, settings, input, want string }{
		{".a[] | {x: .}", "input: lines", `{"a":[1,2]}` + "\n" + `{"a":[]}`, "record 2: the program produced no output"},
		{".ordr", "on_no_output: skip", `{"order":1}`, "is null"},
		{"{a: required(.b[].c)}", "", `{"b":[{"c":1},{}]}`, "missing: b.1.c"},
		{"., halt", "input: lines", "1 2", "halt"},
		{".[]", "", "[1,2]", "more than one result"},
		{".", "", "1\n2", "input: lines"},
		{".", "input: array", "[1][2]", "more than one value"},
		{".", "input: array, on_empty: drop", "{}", "not an array"},
		{".", "input: array", "[1,", "truncated"},
		{".", "input: lines, on_no_output: skip", "", "no records"},
		{".", "", `{"a":1,"a":2}`, "appears twice"},
		{".", "", `"\ud83d"`, "surrogate"},
		{"[nan]", "", "1", "JSON cannot hold"},
		{"@base64d", "", `"/w=="`, "not UTF-8"},
		{"reduce range(300) as $i (.; [.])", "", "1", "nesting"},
		{"decimal_add(.typo; 1)", "", "{}", "null is not a number"},
		{"decimal_div(1; .; 2)", "", "0.0", "division by zero"},
		{`lookup("units"; .)`, tables, "1", "table units has no key 1"},
		{`lookup("unit"; .; 0)`, tables, "1", "no table"},
		{"repeat(1)", "output: lines, max_output: 1000", "1", "max_output"},
	} {
		_, err := run(t, mustOpen(t, c.program, c.settings), c.input)
		tooltest.WantFailure(t, err, c.want)
	}
}

func TestInvalidSettings(t *testing.T) {
	for _, c := range []struct{ program, settings, want string }{
		{"", "", "exactly one"},
		{" ", "", "not a valid jq program"},
		{".a |\n}", "", "line 2"},
		{"$typo", "", "$typo"},
		{"input", "", "not allowed"},
		{`include "map"; .`, "", "module"},
		{"", "program_file: other.jq", "not listed"},
		{".", "tables: {a: twice.csv}", "on line 2 and on line 3"},
		{".", "inline_tables: {a: [{key: x}, {key: 7}]}", "entry 2 needs a key that is a string"},
		{".", "inline_tables: {a: [{key: x}, {key: x}]}", `two entries have the key "x"`},
		{".", tables + ", inline_tables: {vat: []}", "also listed under tables"},
	} {
		if _, err := open(t, c.program, c.settings); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q %s: got %v, want %q", c.program, c.settings, err, c.want)
		}
	}
}

func generateValue(g tooltest.Generator, depth int) string {
	var items []string
	switch kind := g.IntN(3); {
	case depth == 0 || kind == 0:
		return g.Pick("null", "true", "false", "0", "-17", "2.5", `""`, `"a\"\\\/\b\r\n\u0001"`, `"Łódź \ud83d\ude00 <&>"`)
	case kind == 1:
		for range g.IntN(4) {
			items = append(items, generateValue(g, depth-1))
		}
		return "[" + strings.Join(items, ", ") + "]"
	}
	for _, key := range g.Perm(4)[g.IntN(5):] {
		items = append(items, fmt.Sprintf(`"k%d": %s`, key, generateValue(g, depth-1)))
	}
	return "{" + strings.Join(items, ",") + "}"
}

func generateOrder(g tooltest.Generator, id int) string {
	lines := make([]string, 1+g.IntN(4))
	for i := range lines {
		lines[i] = fmt.Sprintf(`{"sku":"A-%d","qty":%d,"price":%d.25}`, g.IntN(9000), 1+g.IntN(9), g.IntN(500))
	}
	return fmt.Sprintf(`{"id":%d,"customer":{"name":"Customer %d","country":%q},"lines":[%s],"extra":%s}`+"\n",
		id, g.IntN(5000), g.Pick("de", "us"), strings.Join(lines, ","), generateValue(g, 3))
}

const reshape = `{order: .id, buyer: .customer.name, items: [.lines[] | {sku, quantity: .qty, price}], units: ([.lines[].qty] | add)}`

// The comparison is byte for byte, so it includes the order of keys.
func TestGeneratedRecordsMatchJq(t *testing.T) {
	tooltest.Require(t, "jq")
	g, input := tooltest.NewGenerator(t), ""
	for id := range 400 {
		input += generateOrder(g, id)
	}
	for _, program := range []string{
		".", reshape, "del(.customer)", ".z = 1 | .b = 2 | .lines[].qty += 1", ". + {z: 1, b: .extra}", ".customer += {id}",
		"[{b: 1, a: .id}, {a: 2, b: .id}]", "{lines, id} | .customer = 1", "{extra, id} | .a = 1", ".customer | to_entries, keys_unsorted",
		"{z: .id} + (if .id % 2 == 0 then {y: 1} else {} end) + {x: 2, id}",
		"{z: .id, y: .extra, x: 1} | with_entries(select(.value != null))", "with_entries(.key |= ascii_upcase)",
		".lines | group_by(.qty) | map({qty: .[0].qty, amount: (map(.price * .qty) | add * 4 | floor)})", `.id as $id | .lines[] | {sku, $id, "a b": "\(.qty)x"}`,
	} {
		got, err := run(t, mustOpen(t, program, "input: lines"), input)
		if want := strings.TrimSpace(string(tooltest.Run(t, "", []byte(input), "jq", "-c", program))); got != want || err != nil {
			t.Errorf("%s: %v\n got %.300s\nwant %.300s", program, err, got, want)
		}
	}
}

func BenchmarkTransformAgainstJq(b *testing.B) {
	tooltest.Require(b, "jq")
	g, input := tooltest.NewGenerator(b), make([]byte, 0, 101e6)
	for id := 0; len(input) < 100e6; id++ {
		input = append(input, generateOrder(g, id)...)
	}
	file := tooltest.WriteFile(b, b.TempDir(), "orders.jsonl", input)
	tooltest.Compare(b, mustOpen(b, reshape, "input: lines"), file, len(input), "jq", "-c", reshape)
}
