package tooltest

import (
	"cmp"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
)

// Generator makes the random choices of a property test.
type Generator struct{ *rand.Rand }

// NewGenerator uses the seed in FAIRLEAD_SEED, or 1.
func NewGenerator(t testing.TB) Generator {
	t.Helper()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("FAIRLEAD_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatalf("FAIRLEAD_SEED: %v", err)
	}
	return Generator{rand.New(rand.NewPCG(seed, 0))}
}

// Pick returns one of the choices.
func (g Generator) Pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// Mutate returns a copy of data with a few bytes changed, inserted or removed.
func (g Generator) Mutate(data []byte) []byte {
	data = slices.Clone(data)
	for range 1 + g.IntN(3) {
		b := byte(g.Uint32())
		if len(data) > 0 && g.IntN(2) == 0 { // more likely to keep the syntax valid
			b = data[g.IntN(len(data))]
		}
		switch i := g.IntN(len(data) + 1); {
		case i == len(data) || g.IntN(3) == 0:
			data = slices.Insert(data, i, b)
		case g.IntN(2) == 0:
			data = slices.Delete(data, i, i+1)
		default:
			data[i] = b
		}
	}
	return data
}
