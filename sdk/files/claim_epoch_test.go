package files

import (
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

// After a restore from backup, no other owner will deliver such a file, so it must raise an alert.
func TestClaimFromLaterEpochCountsAsUndelivered(t *testing.T) {
	f, err := Selection{Pattern: "*.edi", Sort: SortName}.Filter()
	if err != nil {
		t.Fatal(err)
	}
	claimed, err := NewClaims(sdk.Env{Epoch: 9}).Path("a.edi", "key")
	if err != nil {
		t.Fatal(err)
	}
	f.Sift("", []string{claimed}, NewClaims(sdk.Env{Epoch: 2}))
	if got := slices.Collect(f.Omitted()); len(got) != 1 || got[0].Unwanted || !strings.Contains(got[0].Reason, "later epoch") {
		t.Errorf("got %+v, want an undelivered file", got)
	}
}
