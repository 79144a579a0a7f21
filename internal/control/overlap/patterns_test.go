package overlap

import (
	"path"
	"testing"
)

// The overlap check must agree with path.Match for every name.
func FuzzPatternsWithANameInCommon(f *testing.F) {
	for _, seed := range [][3]string{{"*.csv", "a*", "a.csv"}, {"[a-c]?", "b*", "bx"}, {`\*a`, "*", "*a"}, {"[", "a", "a"}, {"[]a]", "?", "]"}, {"ä*", "?x", "äx"}} {
		f.Add(seed[0], seed[1], seed[2])
	}
	f.Fuzz(func(t *testing.T, a, b, name string) {
		if max(len(a), len(b)) > 40 || len(name) > 40 {
			t.Skip("the fuzz input is too long")
		}
		common := haveNameInCommon(a, b)
		inA, errA := path.Match(a, name)
		inB, errB := path.Match(b, name)
		if errA == nil && errB == nil && inA && inB && !common {
			t.Errorf("%q matches both %q and %q, which were reported as disjoint", name, a, b)
		}
	})
}

func TestPatternsOverlapInEitherUnicodeForm(t *testing.T) {
	if !haveNameInCommon("\u00dc*", "U\u0308b*") {
		t.Error("the two forms of a letter have no name in common")
	}
}
