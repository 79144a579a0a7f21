package stepconfig

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestID(t *testing.T) {
	files := map[string][]byte{"a.xsl": []byte("a"), "unused": []byte("x")}
	id := func(change func(*config.Step), files map[string][]byte) uint64 {
		s := config.Step{Step: "split", With: map[string]any{"size": int64(5), "key": "${secret:a}"}, Files: []string{"a.xsl"}}
		change(&s)
		return ID([]config.Step{s}, files)
	}
	same := func(*config.Step) {}
	const want = 0x519041653ebb5599 // ledgers store it
	for name, got := range map[string]uint64{
		"as parsed":      id(same, files),
		"as decoded":     id(func(s *config.Step) { s.With["size"] = json.Number("5") }, files),
		"with a timeout": id(func(s *config.Step) { s.Timeout = 1 }, files),
		"no other files": id(same, map[string][]byte{"a.xsl": []byte("a")}),
	} {
		if got != want {
			t.Errorf("%s: got %#x, want %#x", name, got, uint64(want))
		}
	}
	for name, got := range map[string]uint64{
		"step":      id(func(s *config.Step) { s.Step = "other" }, files),
		"setting":   id(func(s *config.Step) { s.With["key"] = "${secret:b}" }, files),
		"condition": id(func(s *config.Step) { s.When = "true" }, files),
		"file":      id(same, map[string][]byte{"a.xsl": []byte("b")}),
	} {
		if got == want {
			t.Errorf("another %s has the same ID", name)
		}
	}
	if got := ID(nil, files); got != 0 {
		t.Errorf("got %#x without steps, want 0", got)
	}
}

func TestConditionOnMissingPropertySkipsTheStep(t *testing.T) {
	built, err := Build([]config.Step{{Step: "a", When: `location == "in" && context["custom.a"] == "1"`}}, Env{Location: "in"})
	if err != nil {
		t.Fatal(err)
	}
	for want, properties := range map[bool]map[string]string{true: {"custom.a": "1"}, false: {}} {
		if got, err := built[0].When(properties); got != want || err != nil {
			t.Errorf("%v: got %v, %v; want %v", properties, got, err, want)
		}
	}
}

func TestBuildRefusesMissingFile(t *testing.T) {
	if _, err := Build([]config.Step{{Step: "a", Files: []string{"a.xsl"}}}, Env{}); err == nil || !strings.Contains(err.Error(), "step 1 (a): file a.xsl") {
		t.Errorf("got %v, want an error that names the file", err)
	}
}

func TestXLSXLearnsThatItsCSVIsConverted(t *testing.T) {
	xlsx, toJSON := config.Step{Step: "xlsx"}, config.Step{Step: "convert", With: map[string]any{"from": "csv", "to": "json"}}
	for name, c := range map[string]struct {
		later     []config.Step
		converted bool
	}{
		"alone":         {nil, false},
		"after a split": {[]config.Step{{Step: "split"}, toJSON}, true},
		"conditional":   {[]config.Step{{Step: "convert", With: toJSON.With, When: "false"}}, false},
		"to CSV":        {[]config.Step{{Step: "convert", With: map[string]any{"from": "csv", "to": "csv"}}}, false},
	} {
		built, err := Build(append([]config.Step{toJSON, xlsx}, c.later...), Env{})
		if err != nil || (built[1].Hints != nil) != c.converted {
			t.Errorf("%s: got %+v, %v", name, built, err)
		}
	}
}
