package convert

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestMissingValuesDoNotBecomeSpaces(t *testing.T) {
	const fields = "fields: [{name: account, width: 2}, {name: amount, type: number, width: 2, pad: '0'}, {name: fee, type: number, width: 2, pad: '0', optional: true}]"
	for _, record := range []string{`{"account":"a","amount":null}`, `{"account":"a","amount":""}`} {
		_, err := run(t, "from: json, to: fixed, "+fields, steptest.Input{Content: []byte("[" + record + "]")})
		if err == nil || !strings.Contains(err.Error(), "is null or empty") {
			t.Errorf("%s: got %v, want an error about the missing value", record, err)
		}
	}
	out, err := run(t, "from: json, to: fixed, "+fields, steptest.Input{Content: []byte(`[{"account":"","amount":1,"fee":null}]`)})
	if string(out.Content) != "  01  \n" {
		t.Errorf("empty text and an optional number: got %q, %v", out.Content, err)
	}

	const file = "a   01\n"
	out, err = run(t, "from: fixed, to: json, "+fields, steptest.Input{Content: []byte(file)})
	if err == nil {
		out, err = run(t, "from: json, to: fixed, "+fields, steptest.Input{Content: out.Content, Context: out.Context})
	}
	if string(out.Content) != file {
		t.Errorf("round trip: got %q, %v, want %q", out.Content, err, file)
	}
}

func TestTextAndOptionalNumbersMayBeBlank(t *testing.T) {
	const fields = "fields: [{name: street, width: 2}, {name: discount, type: number, width: 2, optional: true}, {name: id, width: 1}]"
	for from, content := range map[string]string{"json": `{"street":null,"discount":null,"id":1}`, "csv": "street,discount,id\n,,1\n"} {
		out, err := run(t, "from: "+from+", to: fixed, "+fields, steptest.Input{Content: []byte(content)})
		if string(out.Content) != "    1\n" {
			t.Errorf("%s: got %q, %v", from, out.Content, err)
		}
		required := strings.Replace(fields, ", optional: true", "", 1)
		if _, err = run(t, "from: "+from+", to: fixed, "+required, steptest.Input{Content: []byte(content)}); err == nil {
			t.Errorf("%s: a required number was left blank", from)
		}
	}
}

func TestEmptyCellsOfAccountsAndAmountsFail(t *testing.T) {
	const settings = "from: csv, to: fixed, fields: [{name: account, width: 2, not_blank: true}, {name: amount, width: 2, pad: '0'}]"
	for _, row := range []string{",12", "a,"} {
		_, err := run(t, settings, steptest.Input{Content: []byte("account,amount\nb,1\n" + row + "\n")})
		if err == nil || !strings.Contains(err.Error(), "is null or empty") {
			t.Errorf("%s: got %v, want an error about the missing value", row, err)
		}
	}
}

func TestBlankFieldMayBeRenamedButNotMultiplied(t *testing.T) {
	const settings = "from: json, to: fixed, fields: [{name: id, width: 1}, {name: sum, source: amount, type: number, width: 2, pad: '0'}]"
	for _, blank := range []string{"amount=1", "due=2,sum=1"} {
		in := steptest.Input{Content: []byte(`[{"id":"a","amount":null}]`), Context: map[string]string{"flat.blank_fields": blank}}
		if out, err := run(t, settings, in); string(out.Content) != "a  \n" {
			t.Errorf("%s: got %q, %v", blank, out.Content, err)
		}
		in.Content = []byte(`[{"id":"a","amount":null},{"id":"b","amount":null}]`)
		if out, err := run(t, settings, in); err == nil {
			t.Errorf("%s: one blank amount became two: %q", blank, out.Content)
		}
	}
}
