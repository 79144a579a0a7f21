package spelling

import (
	"strings"
	"testing"
)

func TestDistance(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want int
	}{
		{"", "", 0}, {"host", "host", 0}, {"", "abc", 3}, {"hots", "host", 1}, {"hoost", "host", 1}, {"hosd", "host", 1},
		{"kitten", "sitting", 3}, {strings.Repeat("x", 65), "x", 64},
	} {
		if got := Distance(c.a, c.b); got != c.want {
			t.Errorf("%q and %q: %d, want %d", c.a, c.b, got, c.want)
		}
		if got := Distance(c.b, c.a); got != c.want {
			t.Errorf("%q and %q: %d, want %d", c.b, c.a, got, c.want)
		}
	}
}
