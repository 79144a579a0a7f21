package filename

import "testing"

func TestMatchIgnoresTheUnicodeForm(t *testing.T) {
	const composed, decomposed = "\u00dc", "U\u0308"
	for _, name := range []string{composed + "b.csv", decomposed + "b.csv"} {
		for pattern, want := range map[string]bool{
			composed + "*": true, decomposed + "*": true, "?b.csv": true, "[A" + decomposed + "]b.*": true,
			"U*": false, "\u00fc*": false, "[": false,
		} {
			if got := Match(pattern, name, false); got != want {
				t.Errorf("Match(%+q, %+q) = %v", pattern, name, got)
			}
		}
		if !Match("\u00fcB*", name, true) {
			t.Errorf("%+q does not match when case is ignored", name)
		}
	}
}
