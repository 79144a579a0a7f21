package windows

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// timeout is generous, because processes start slowly under Wine.
const timeout = 3 * time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// takePorts reserves three consecutive ports and returns the first.
func takePorts(t *testing.T) int {
	t.Helper()
	port, release, err := freeport.Take(3)
	must(t, err)
	t.Cleanup(release)
	return port
}

// listenOn returns the addresses of a node file's listen section, for three consecutive ports.
func listenOn(port int) string {
	return fmt.Sprintf(`gossip: "127.0.0.1:%d", cluster: "127.0.0.1:%d", http: "127.0.0.1:%d", http_access: open`, port, port+1, port+2)
}

// dial connects over HTTP, because Wine has no Unix sockets.
func dial(t *testing.T, port int) *api.Client {
	t.Helper()
	client, err := api.Dial(fmt.Sprintf("http://127.0.0.1:%d", port+2))
	must(t, err)
	t.Cleanup(client.Close)
	return client
}

// deploy retries until the cluster has formed.
func deploy(t *testing.T, client *api.Client, source string) {
	t.Helper()
	await.Success(t, timeout, func() error {
		_, err := client.Deploy(t.Context(), api.DeployRequest{Name: "app.yaml", Source: source})
		return err
	})
}

// put adds a complete file whose content is its name.
func put(t *testing.T, dir, name string) {
	t.Helper()
	temp := filepath.Join(dir, "..", name)
	must(t, os.WriteFile(temp, []byte(name), 0o644))
	must(t, os.Rename(temp, filepath.Join(dir, name)))
}

// awaitEmpty waits until every file in dir has been delivered and settled.
func awaitEmpty(t *testing.T, dir string) {
	t.Helper()
	await.Success(t, timeout, func() error {
		left, err := os.ReadDir(dir)
		if len(left) > 0 {
			return fmt.Errorf("%s still has %d files", dir, len(left))
		}
		return err
	})
}
