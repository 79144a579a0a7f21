package flatfile_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestMissingValues(t *testing.T) {
	const fails = "fails"
	for _, c := range []struct{ top, keys, null, empty string }{
		{"", "", "[  ]", "[  ]"},
		{"", "not_blank: true", fails, fails},
		{"", "pad: '0'", fails, fails},
		{"", "type: number", fails, fails},
		{"", "type: number, pad: '0'", fails, fails},
		{"", "type: date, format: dd", "[  ]", "[  ]"},
		{"", "type: number, default: 7", "[ 7]", "[ 7]"},
		{"", "type: number, default: ''", "[  ]", "[  ]"},
		{"", "type: number, occurs: 0..1", "[  ]", "[  ]"},
		{"", "default: x", "[x ]", "[  ]"},
		{"", "values: [x, '']", "[  ]", "[  ]"},
		{"omit_empty: true", "type: number", "[  ]", "[  ]"},
		{"omit_empty: true", "not_blank: true", fails, fails},
	} {
		t.Run(c.top+" "+c.keys, func(t *testing.T) {
			l := layout(fmt.Sprintf("%s\ntag: '['\nfields: [{name: a, width: 2, %s}, {width: 1, values: [']']}]", c.top, c.keys))
			check := func(from, document, want string) {
				t.Helper()
				if want == fails {
					l.convert(t, from, "flat").fails(document, "a is null or empty")
				} else {
					l.convert(t, from, "flat").gives(document, want)
				}
			}
			check("json", `{"a":null}`, c.null)
			check("xml", nilElement, c.null)
			check("json", `{"a":""}`, c.empty)
			check("json", `{"a":" "}`, c.empty)
			check("xml", `<file><a/></file>`, c.empty)
		})
	}
}

const nilElement = `<file xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"><a xsi:nil="true"/></file>`

func TestNilIsEmptyInTheBizTalkDialect(t *testing.T) {
	l := layout("dialect: biztalk\nfields: [{name: a, width: 2, pad: '0'}]")
	l.convert(t, "xml", "flat").gives(nilElement, "00")
	l.convert(t, "json", "flat").fails(`{"a":null}`, "a is null or empty")
}

const payments = layout(`
records:
  - name: rows
    tag: R
    occurs: 0..*
    fields:
      - {name: bank, width: 2}
      - {name: amount, type: number, width: 2, pad: "0"}
      - {name: due, type: date, format: yyMMdd, width: 6}
      - {name: count, type: integer, width: 1, default: 1}
  - {name: end, tag: T, fields: [{name: hash, type: integer, width: 2, control: {hash: [bank]}}]}
`)

func TestTotalsDoNotCountMissingTextAsZero(t *testing.T) {
	payments.convert(t, "json", "flat").fails(`{"rows":[{"bank":"","amount":1,"due":""}]}`, "rows.bank is null or empty")
}

func TestBlankFieldsSurviveARoundTrip(t *testing.T) {
	const file = "R12052601022\nR           \nT12\n"
	for _, format := range []string{"json", "xml"} {
		document := payments.convert(t, "flat", format).outputs(file)[0]
		if got := string(payments.convert(t, format, "flat").after(document)[0].Content); got != file {
			t.Errorf("%s: got %q, want %q", format, got, file)
		}
	}
}

func TestBlankFieldsPassToAnotherLayout(t *testing.T) {
	from := layout("fields: [{name: id, width: 1}, {name: fee, type: number, width: 2, default: ''}]")
	to := layout("fields: [{name: fee, type: number, width: 3, pad: '0'}, {name: id, width: 1}]")
	document := from.convert(t, "flat", "json").outputs("a  ")[0]
	if got := string(to.convert(t, "json", "flat").after(document)[0].Content); got != "   a" {
		t.Errorf("got %q", got)
	}
}

func TestBlankFieldDoesNotExcuseAnother(t *testing.T) {
	for name, file := range map[string]string{
		"another field":  "R1205      2\nT12\n",
		"another record": "R12052601022\nR12  2601022\nT24\n",
	} {
		document := payments.convert(t, "flat", "json").outputs(file)[0]
		content := strings.Replace(string(document.Content), `"amount":5`, `"amount":null`, 1)
		_, err := payments.convert(t, "json", "flat").Run(t.Context(), steptest.Input{Content: []byte(content), Context: document.Context})
		if err == nil || !strings.Contains(err.Error(), "rows.amount is null or empty") {
			t.Errorf("%s: got %v, want an error about the amount", name, err)
		}
	}
}

func TestBlankInputDoesNotExcuseNotBlank(t *testing.T) {
	accounts := strings.Replace(string(payments), "{name: amount,", "{not_blank: true, name: amount,", 1)
	document := layout(accounts).convert(t, "flat", "json").outputs("R12  2601022\nT12\n")[0]
	_, err := layout(accounts).convert(t, "json", "flat").Run(t.Context(), steptest.Input{Content: document.Content, Context: document.Context})
	if err == nil || !strings.Contains(err.Error(), "rows.amount is null or empty") {
		t.Errorf("got %v, want an error about the amount", err)
	}
}
