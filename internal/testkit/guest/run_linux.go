package guest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/slots"
	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

// insideEnv marks the processes in a guest.
const insideEnv = "FAIRLEAD_GUEST"

// testTimeout limits the test in a guest. The guest is killed two minutes later.
const testTimeout = 30 * time.Minute

// RunEach calls [Run] in a subtest for each protocol.
func RunEach(t *testing.T, body func(*testing.T, *Share)) {
	t.Helper()
	for _, p := range []Protocol{NFS4, NFS3, SMB} {
		t.Run(string(p), func(t *testing.T) { Run(t, p, body) })
	}
}

// Run boots a guest that serves a share, and runs the calling test again in there, where Run calls body.
// The code around the call therefore runs twice, and a test can call Run only once.
func Run(t *testing.T, p Protocol, body func(*testing.T, *Share)) {
	t.Helper()
	if os.Getenv(insideEnv) != "" {
		body(t, &Share{Protocol: p})
		return
	}
	tree := requirePackages(t)
	solo.Require(t) // a guest keeps a core busy, and its clock does not wait for it
	slots.Take(t)
	results, err := os.MkdirTemp("", "fl-guest-")
	must(t, err)
	t.Logf("the guest writes its output and logs to %s, which is kept if the test fails", results)
	t.Cleanup(func() {
		if !t.Failed() {
			os.RemoveAll(results)
		}
	})
	must(t, writeJob(results, t.Name(), p))

	ctx, cancel := context.WithTimeout(t.Context(), testTimeout+2*time.Minute)
	defer cancel()
	exit := boot(ctx, tree, results)
	output, err := os.ReadFile(filepath.Join(results, "output"))
	if err != nil {
		console, _ := os.ReadFile(filepath.Join(results, "console"))
		t.Fatalf("the guest did not start the test: %v\n%s", errors.Join(exit, ctx.Err()), console)
	}
	report(t, string(output))
}

// requirePackages returns the directory of the guest's packages, or skips the test.
func requirePackages(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("boots a guest")
	}
	if os.Getuid() != 0 {
		t.Skip("a guest needs root")
	}
	root := cmp.Or(os.Getenv("SERVERS_ROOT"), "/opt/test-servers")
	if _, err := os.Stat(filepath.Join(root, ".installed", "guest")); err != nil {
		t.Skip("the guest is not installed: run integration/servers/install guest")
	}
	return filepath.Join(root, "guest")
}

// writeJob writes the script that starts the server and the test in the guest.
func writeJob(results, test string, p Protocol) error {
	binary, err := os.Executable()
	if err != nil {
		return err
	}
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	job := "set -e\n"
	for _, v := range append(os.Environ(), insideEnv+"=1", solo.Inherit()) {
		if strings.HasPrefix(v, "FAIRLEAD_") {
			job += "export " + quote(v) + "\n"
		}
	}
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^") + "$"
	job += fmt.Sprintf("bash %s %s serve\ncd %s\n%s -test.v -test.timeout=%v -test.run=%s >/results/output 2>&1\n",
		shareScript, p, quote(dir), quote(binary), testTimeout, quote(pattern))
	return os.WriteFile(filepath.Join(results, "job"), []byte(job), 0o600)
}

func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
