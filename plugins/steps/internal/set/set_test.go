package set

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

func run(t *testing.T, settings with) ([]steptest.Output, error) {
	t.Helper()
	step, err := steptest.Open(t, Step(), steptest.Config{With: settings})
	if err != nil {
		return nil, err
	}
	return step.Run(t.Context(), steptest.Input{
		Name: "acme_17.csv", Content: []byte("body"), Context: map[string]string{"fairlead.location": "orders", "custom.a": "old"},
	})
}

func TestExpressionsSeeTheInput(t *testing.T) {
	out, err := run(t, with{
		"properties": with{"a": `"new"`, "b": `context["custom.a"]`, "partner": `filename.split("_")[0].upperAscii()`},
		"filename":   `location + "-" + filename`,
	})
	if err != nil {
		t.Fatal(err)
	}
	got, c := out[0], out[0].Context
	if c["custom.a"] != "new" || c["custom.b"] != "old" || c["custom.partner"] != "ACME" || c["fairlead.filename"] != "orders-acme_17.csv" || string(got.Content) != "body" {
		t.Errorf("got %+v", got)
	}
}

func TestErrorsNameTheSetting(t *testing.T) {
	for want, settings := range map[string]with{
		"is required unless filename":                     {},
		"properties.name: is reserved":                    {"properties": with{"name": `"x"`}},
		"the step adds the prefix":                        {"properties": with{"custom.x": `"x"`}},
		`properties.region: column 1: unknown name "EU"`:  {"properties": with{"region": `EU`}},
		"must be a string":                                {"properties": with{"n": `1 + 1`}},
		"properties.x: the message has no such property":  {"properties": with{"x": `context["custom.b"]`}},
		"filename: the expression failed":                 {"filename": `filename.split("_")[2]`},
		`filename: the result "" is not a file name`:      {"filename": `""`},
		`filename: the result "../a" is not a file name;`: {"filename": `"../a"`},
	} {
		if _, err := run(t, settings); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
