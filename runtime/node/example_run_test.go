package node_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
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
		"socket: fairlead.sock", listen, "/usr/lib/fairlead/adapters", buildFileAdapter(t))
	if err := os.WriteFile(filepath.Join(in, "order"), []byte("10 pencils"), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- runEmbedded(ctx, local.Replace(nodeFile), local.Replace(deployment)) }()
	moved := func() bool {
		published, _ := filepath.Glob(filepath.Join(out, "[^.]*"))
		return len(published) == 1
	}
	await.Every(ctx, 50*time.Millisecond, 2*time.Minute, func() bool { return moved() || len(ended) > 0 })
	interrupt()
	if err := <-ended; err != nil || !moved() {
		t.Errorf("the example returned %v; file moved: %t", err, moved())
	}
}

// buildFileAdapter returns a directory with the file adapter.
func buildFileAdapter(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	binary := filepath.Join(dir, "fairlead-adapter-file")
	if runtime.GOOS == "windows" {
		binary += ".exe"
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-o", binary, "../../plugins/file")
	build.Env = append(os.Environ(), "CGO_ENABLED=0") // as make does, so that the compiled packages are reused
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the file adapter: %v\n%s", err, output)
	}
	return dir
}
