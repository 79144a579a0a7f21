package files

import (
	"slices"
	"testing"
	"time"
)

func TestClaimedVersionsAreListedFirst(t *testing.T) {
	current := listed{name: "a", at: "a"}
	other := listed{name: "b", at: "b"}
	first := listed{name: "a", at: "claim-1", modified: time.Unix(1, 0)}
	second := listed{name: "a", at: "claim-2", modified: time.Unix(2, 0)}
	got := []listed{current, other, second, first}
	sortVersions(got)
	if want := []listed{first, other, second, current}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
