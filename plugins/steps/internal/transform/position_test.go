package transform

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestErrorsPointAtTheInputAndTheProgram(t *testing.T) {
	const rows = `[{"id":2,"qty":"1"},{"id":3,"qty":"1"},{"id":1,"qty":""}]`
	for _, c := range []struct{ program, settings, input, want string }{
		{"group_by(.id) | map({\n id: (.[0].id | tonumber),\n sum: (map(.qty | tonumber) | add)\n})", "", rows, "record 3: the program failed on line 3: tonumber"},
		{"map({z: 1.5,\n a: (.qty | decimal)})", "", rows, "record 3: the program failed on line 2:"},
		{"reduce .[] as $r (0;\n . + ($r.qty | tonumber))", "", rows, "record 3: the program failed on line 2:"},
		{".[2] as $last | map($last.qty | tonumber)", "", rows, "record 3: the program failed on line 1:"},
		{"def n: tonumber;\nmap(.id += 1 | .qty |= n)", "", rows, "record 3: the program failed on line 1:"},
		{"[.a.rows[].qty | tonumber]", "", `{"a":{"rows":` + rows + `}}`, "at .a.rows[2]: the program failed on line 1:"},
		{`.["a b"] | map(.qty | tonumber)`, "input: lines", `{"a b":[]}` + "\n" + `{"a b":` + rows + `}`, `record 2, at .["a b"][2]: the program`},
		{".id +\n.qty", "input: array", rows, "record 1: the program failed on lines 1 to 2: cannot calculate"},
		{`map(error(@uri "a b\(.id)"))`, "", rows, "record 1: the program failed on line 1: a b2"},
		// An error that the program has caught is not the cause.
		{"map(.qty | tonumber?) |\n\"\" | tonumber", "", rows, "the program failed on line 2:"},
		// Copies are not in the input, even if they are equal to a record.
		{"map({id, qty}) | reverse | map(.qty | tonumber)", "", rows, "the program failed on line 1:"},
		{".x", "", "{}", "the program's result is null"},
		// The second run exceeds the memory limit, because it has no tail calls.
		{`def f: if . > -1000000 then . - 1 | f else error("done") end; f`, "max_memory: 67108864", "0", "the program failed: done"},
	} {
		_, err := run(t, mustOpen(t, c.program, c.settings), c.input)
		if err == nil || !strings.HasPrefix(strings.TrimPrefix(err.Error(), "step 1 (transform): "), c.want) {
			t.Errorf("%s: got %v, want %s", c.program, err, c.want)
		}
	}
}

func TestErrorsNameTheOffsetOfAKafkaRecord(t *testing.T) {
	for _, program := range []string{`if .value == "b" then error end`, `until(.value == "a"; .)`} {
		_, err := mustOpen(t, program, "input: lines, record_timeout: 300ms").Run(t.Context(), steptest.Input{
			Context: map[string]string{"queue.first_offset": "17"},
			Content: []byte(`{"offset":17,"value":"a"} {"offset":19,"value":"b"}`),
		})
		if err == nil || !strings.Contains(err.Error(), "record 2 (offset 19): ") {
			t.Errorf("%s: got %v", program, err)
		}
	}
}
