package config

import (
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestMergedProgramKeepsItsLines(t *testing.T) {
	for program, isBlock := range map[string]bool{"{a, \n  \n b}\n": true, "a\n  \n": true, "a \n\n": true, "a \nb": true, " \na": false, "a \n\x01": false} {
		merged, err := Merge([]Part{{Name: "a.yaml", Data: fmt.Appendf(nil, "steps: [{program: %q}]", program)}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		var got struct{ Steps [1]struct{ Program string } }
		err = yaml.Unmarshal(merged.Data, &got)
		if got.Steps[0].Program != program || strings.Contains(string(merged.Data), "program: |") != isBlock {
			t.Errorf("%q became %q, %v:\n%s", program, got.Steps[0].Program, err, merged.Data)
		}
	}
}
