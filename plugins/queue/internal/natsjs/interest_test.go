package natsjs

import (
	"testing"
)

func TestSubjectsOverlap(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"a.b", "a.b", true}, {"a.b", "a.c", false}, {"a", "a.b", false},
		{"a.*", "a.b", true}, {"a.*", "a", false}, {"a.*", "a.b.c", false}, {"a.*.c", "a.b.*", true},
		{"a.>", "a.b.c", true}, {"a.>", "a", false}, {">", "a", true}, {"a.>", "b.>", false}, {"a.>", "*.x", true},
	} {
		if subjectsOverlap(c.a, c.b) != c.want || subjectsOverlap(c.b, c.a) != c.want {
			t.Errorf("%s and %s: want %t both ways", c.a, c.b, c.want)
		}
	}
}

func TestSubjectCovers(t *testing.T) {
	for _, c := range []struct {
		outer, inner string
		want         bool
	}{
		{"a.b", "a.b", true},
		{"a.b", "a.c", false},
		{"a.*", "a.b", true},
		{"a.*", "a.b.c", false},
		{"a.*", "a", false},
		{"a.>", "a.b.c", true},
		{"a.>", "a", false},
		{">", "a", true},
		{"a.*", "a.>", false},
		{"a.*", "a.*", true},
	} {
		if got := subjectCovers(c.outer, c.inner); got != c.want {
			t.Errorf("subjectCovers(%q, %q) = %t, want %t", c.outer, c.inner, got, c.want)
		}
	}
}
