package view

import "testing"

func TestLeftSourceDetectsMissingItems(t *testing.T) {
	for reason, gone := range map[string]bool{
		"it is not at the source any more, and not every port has confirmed it: look at the destination": true,
		"550 no such stream; it is not listed at its source any more":                                    true,
		"it is not listed any more, and not every port has confirmed it: it is gone":                     true,
		"550 no such stream": false,
	} {
		if got := missingFromSource(reason); (got != "") != gone {
			t.Errorf("%s: %q", reason, got)
		}
	}
}
