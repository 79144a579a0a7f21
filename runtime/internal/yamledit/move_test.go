package yamledit

import "testing"

func TestMoveUp(t *testing.T) {
	const (
		first  = "  # Parse\n  - step: a # strict\n    # with: old\n"
		second = "  # Map\n  # twice\n  - {step: b}\n"
	)
	for source, want := range map[string]string{
		"steps:\n" + first + "\n" + second + "# End\n": "steps:\n" + second + "\n" + first + "# End\n",
		"steps: [a, b] # both\n":                       "steps: [b, a] # both\n",
		"all: &all [a, b]\nsteps: *all\n":              "all: &all [a, b]\nsteps: [b, a]\n",
		"steps:\n  - &a {step: a}\n  - {<<: *a}\n":     "",
		"steps: [a]\n":                                 "",
		"steps: {a: 1, b: 2}\n":                        "",
		"other: 1\n":                                   "",
	} {
		if got, err := MoveUp(source, []string{"steps", "1"}); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v; want %q", source, got, err, want)
		}
	}
}
