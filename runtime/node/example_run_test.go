package node_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func TestExampleMovesAFile(t *testing.T) {
	t.Parallel()
	port, release, err := freeport.Take(3)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	in, out, dir := t.TempDir(), t.TempDir(), t.TempDir()
	listen := fmt.Sprintf(`socket: %q, gossip: "127.0.0.1:%d", cluster: "127.0.0.1:%d", http: "127.0.0.1:%d"`, filepath.Join(dir, "s"), port, port+1, port+2)
	local := strings.NewReplacer("/srv/in", in, "/srv/out", out, "data_dir: data", "data_dir: "+dir,
		"socket: fairlead.sock", listen, "/usr/lib/fairlead/adapters", testcluster.AdapterDir(t, "file"))
	if err := os.WriteFile(filepath.Join(in, "order"), []byte("10 pencils"), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- runEmbedded(ctx, local.Replace(nodeFile), local.Replace(deployment)) }()
	moved := func() bool { return len(testcluster.FinalNames(t, out)) == 1 }
	await.Every(ctx, 50*time.Millisecond, 2*time.Minute, func() bool { return moved() || len(ended) > 0 })
	interrupt()
	if err := <-ended; err != nil || !moved() {
		t.Errorf("the example returned %v; file moved: %t", err, moved())
	}
}
