package split

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/flatfile"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestPartsDoNotInheritTheBlanksOfTheWholeFile(t *testing.T) {
	in := steptest.Input{Content: []byte(`[{"amount":12},{"amount":null}]`), Context: map[string]string{flatfile.BlanksProperty: "amount=1"}}
	parts, err := run(t, with{"format": "json"}, in)
	if err != nil || len(parts) != 2 {
		t.Fatalf("got %d parts, %v", len(parts), err)
	}
	if blanks := parts[0].Context[flatfile.BlanksProperty]; blanks != "" {
		t.Errorf("the part with an amount may be written with blanks: %s", blanks)
	}
}
