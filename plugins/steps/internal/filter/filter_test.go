package filter

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestOnlyAFalseConditionDrops(t *testing.T) {
	properties := map[string]string{"fairlead.location": "orders", "custom.total": "abc"}
	for i := range 100 {
		properties[fmt.Sprint("custom.p", i)] = "x"
	}
	for _, c := range []struct{ keep, reason, dropped, failure string }{
		{keep: `location == "orders" && filename.endsWith(".csv")`},
		{keep: `filename.endsWith(".xml")`, dropped: `does not match filename.endsWith(".xml")`},
		{keep: `"custom.test" in context && context["custom.test"] == "1"`, reason: "not a test", dropped: "not a test"},
		{keep: `context["custom.test"] == "1"`, failure: "keep: the message has no such property (custom.test); if"},
		{keep: `int(context["custom.total"]) > 0`, failure: "keep: the expression failed"},
		{keep: `context.exists(a, context.exists(b, context.exists(c, a + b == c)))`, failure: "too expensive"},
	} {
		step, err := steptest.Open(t, Step(), steptest.Config{With: map[string]any{"keep": c.keep, "reason": c.reason}})
		if err != nil {
			t.Fatal(err)
		}
		out, err := step.Run(t.Context(), steptest.Input{Name: "a.csv", Context: properties, Content: []byte("body")})
		switch {
		case c.failure != "":
			if err == nil || !strings.Contains(err.Error(), c.failure) {
				t.Errorf("%s: got %v, want %q", c.keep, err, c.failure)
			}
		case err != nil || len(out) != 1:
			t.Errorf("%s: got %d outputs, %v", c.keep, len(out), err)
		case !strings.HasSuffix(out[0].Dropped, c.dropped) || c.dropped == "" && (out[0].Dropped != "" || string(out[0].Content) != "body"):
			t.Errorf("%s: dropped is %q and the content %q, want dropped %q", c.keep, out[0].Dropped, out[0].Content, c.dropped)
		}
	}
}

func TestInvalidConditionsAreRefused(t *testing.T) {
	for keep, want := range map[string]string{"": "is empty", "filename": "must be a bool", `adapter == "ftp"`: "the variables are location, filename, context"} {
		if _, err := steptest.Open(t, Step(), steptest.Config{With: map[string]any{"keep": keep}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", keep, err, want)
		}
	}
}
