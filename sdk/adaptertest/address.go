package adaptertest

import (
	"fmt"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
)

// FreeAddress returns a loopback address for a listener, as host:port. It is reserved until the test ends.
func FreeAddress(t testing.TB) string {
	t.Helper()
	port, release, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return fmt.Sprintf("127.0.0.1:%d", port)
}
