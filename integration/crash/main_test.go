package crash

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"testing"
)

// nodeEnv names a node file. If it is set, this binary runs that node instead of the tests.
const nodeEnv = "FAIRLEAD_CRASH_NODE"

// defaultParallel is the number of nodes that run concurrently. They mostly wait for leases,
// polls and brokers, so it exceeds the number of cores.
const defaultParallel = 4

func TestMain(m *testing.M) {
	if file := os.Getenv(nodeEnv); file != "" {
		if err := runNode(file); err != nil {
			fmt.Fprintln(os.Stderr, "node under test:", err)
			os.Exit(1)
		}
		return
	}
	if err := flag.Set("test.parallel", strconv.Itoa(defaultParallel)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	flag.Parse()
	os.Exit(m.Run())
}
