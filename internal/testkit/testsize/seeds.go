package testsize

import (
	"crypto/sha256"
	"math/rand/v2"
	"os"
)

// SuiteSeedEnv is the variable that `make test-all` sets to a new value in each run.
const SuiteSeedEnv = "FAIRLEAD_SUITE_SEED"

// NewSeeds returns a source of seeds that a generated test runs in addition to its fixed ones, or nil
// outside the full suite. All processes of one run get the same seeds, so that a subtest that is named
// after its seed can run in a later round.
func NewSeeds() *rand.Rand {
	seed := os.Getenv(SuiteSeedEnv)
	if seed == "" {
		return nil
	}
	return rand.New(rand.NewChaCha8(sha256.Sum256([]byte(seed))))
}
