package cluster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// Any node can serve the content of a suspended message. The owner reads it from the source, or
// from a copy if the source has lost it.
func TestSuspendedContentIsAvailableFromAnyNode(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file"))
	plain, copied := t.TempDir(), t.TempDir()
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {intake: {clustered: true}}
receive_locations:
  plain: {host: intake, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}, keep: none}
  copied: {host: intake, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}}
send_ports:
  out: {host: intake, adapter: file, endpoint: {directory: %q}}
routes: [{when: 'location == "nowhere"', to: [out]}]
`, plain, copied, t.TempDir()), "intake")
	large := bytes.Repeat([]byte("Größe 1234567890\x00\n"), 1<<16) // large enough to be spooled
	for name, content := range map[string][]byte{
		filepath.Join(plain, "small.txt"): []byte("from the source"), filepath.Join(plain, "large.bin"): large, filepath.Join(copied, "lost.txt"): large,
	} {
		if err := testcluster.PutFile(name, content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	ids := map[string]string{}
	await.Success(t, time.Minute, func() error {
		list, err := client(t, c.Nodes[0]).Messages(ctx, api.MessageFilter{State: api.MessageSuspended})
		if err != nil {
			return err
		}
		for _, m := range list.Messages {
			ids[m.Name] = m.ID
		}
		if len(ids) < 3 {
			return fmt.Errorf("only %v are suspended", ids)
		}
		return nil
	})
	if err := os.Remove(filepath.Join(copied, "lost.txt")); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Nodes {
		for name, want := range map[string]struct {
			content []byte
			from    string
		}{"small.txt": {[]byte("from the source"), "its source"}, "large.bin": {large, "its source"}, "lost.txt": {large, "a copy"}} {
			await.Success(t, time.Minute, func() error {
				found, err := client(t, n).Content(ctx, ids[name], 0)
				if err != nil {
					return fmt.Errorf("%s by %s: %w", name, n.Name, err)
				}
				defer found.Body.Close()
				got, err := io.ReadAll(found.Body)
				if err != nil || !bytes.Equal(got, want.content) || found.Name != name || !strings.Contains(found.From, want.from) {
					t.Fatalf("%s by %s: %d bytes of %d from %s, %v", found.Name, n.Name, len(got), len(want.content), found.From, err)
				}
				return nil
			})
		}
	}
}

func client(t *testing.T, n *cluster.Node) *api.Client {
	t.Helper()
	c, err := n.Client()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}
