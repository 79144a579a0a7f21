package released

import (
	"os"
	"slices"
	"testing"
)

// ToBuild returns the releases for a test that writes or confirms recordings. record is the value of
// its -record flag: a version, or "all". Without one, the test confirms every recording, which takes
// minutes. It is then skipped unless FAIRLEAD_FULL_SUITE is 1.
func ToBuild(t testing.TB, record string) []Release {
	t.Helper()
	if record == "" && (testing.Short() || os.Getenv("FAIRLEAD_FULL_SUITE") != "1") {
		t.Skip("builds every release; set FAIRLEAD_FULL_SUITE=1")
	}
	if record == "" || record == "all" {
		return All
	}
	i := slices.IndexFunc(All, func(r Release) bool { return r.Version == record })
	if i < 0 {
		t.Fatalf("%s is not a release; add it to internal/testkit/released first", record)
	}
	return All[i : i+1]
}
