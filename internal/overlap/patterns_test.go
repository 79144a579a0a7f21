package overlap

import (
	"path"
	"testing"
)

// What the comparison says of two patterns agrees with path.Match for each name.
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
			t.Errorf("%q matches %q and %q, which are said to have no name in common", name, a, b)
		}
	})
}
