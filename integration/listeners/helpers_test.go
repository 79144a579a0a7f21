package listeners

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start returns a cluster and an address. The nodes share a machine, so the address follows the owner.
func start(t *testing.T) (*testcluster.Cluster, string) {
	t.Helper()
	if _, err := exec.LookPath("curl"); err != nil || testing.Short() {
		t.Skip("needs curl and a cluster")
	}
	t.Parallel()
	port, release, err := freeport.Take(1)
	check(t, err)
	t.Cleanup(release)
	return testcluster.Start(t, 3, testcluster.Adapters(t, "file", "http"), testcluster.Failover), fmt.Sprintf("127.0.0.1:%d", port)
}

// curl returns a response. Its status is 000 if there is none.
func curl(t *testing.T, args ...string) (status, body string) {
	out, _ := exec.CommandContext(t.Context(), "curl", append([]string{"-q", "--noproxy", "*", "-s", "-m", "60", "-w", "\t%{http_code}"}, args...)...).Output()
	body, status, _ = strings.Cut(string(out), "\t")
	return status, body
}

// awaitStatus repeats a request until it gets a status. Any other final answer fails the test.
func awaitStatus(t *testing.T, want string, args ...string) (body string) {
	t.Helper()
	await.Success(t, 2*time.Minute, func() error {
		var status string
		if status, body = curl(t, args...); status == want {
			return nil
		}
		err := fmt.Errorf("curl %v: got %s %s, want %s", args, status, body, want)
		if !slices.Contains([]string{"000", "409", "502", "503", "504"}, status) {
			t.Fatal(err)
		}
		return err
	})
	return body
}

// delivered returns the contents of a directory's published files, by name.
func delivered(t *testing.T, dir string) map[string]string {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, "[^.]*"))
	files := map[string]string{}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		check(t, err)
		files[filepath.Base(path)] = string(data)
	}
	return files
}
