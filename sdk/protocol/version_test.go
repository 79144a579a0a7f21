package protocol

import "testing"

func TestChooseHighestCommonVersion(t *testing.T) {
	for offered, want := range map[string]int{"": 1, "1": 1, "2,1": 2, "1,2,3": 2, "3": 1, "x,2": 2, "-1": 1} {
		if got := Choose(offered); got != want {
			t.Errorf("Choose(%q) = %d, want %d", offered, got, want)
		}
	}
}
