package dependencies

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/procscan"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestCommand(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("/bin/sh", filepath.Join(dir, "sh")); err != nil {
		t.Fatal(err)
	}
	for _, refused := range [][2]string{{"", "true"}, {dir, "true"}, {dir, "/bin/true"}} {
		if checkCommand(t.Context(), refused[0], nil, refused[1:]) == nil {
			t.Errorf("ran %s with command directory %q", refused[1], refused[0])
		}
	}
	if err := checkCommand(t.Context(), dir, nil, []string{"sh", "-c", "echo secret; echo secret >&2; exit 3"}); err == nil || err.Error() != "exit status 3" {
		t.Errorf("got %v, want only the exit status", err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	file, done, child := filepath.Join(dir, "pid"), make(chan error, 1), 0
	go func() {
		done <- checkCommand(ctx, dir, nil, []string{"sh", "-c", "sleep 100 & echo $! >" + file + "; wait"})
	}()
	await.Until(t, "the child runs", func() bool {
		text, _ := os.ReadFile(file)
		child, _ = strconv.Atoi(strings.TrimSpace(string(text)))
		return child != 0
	})
	cancel()
	if err := <-done; err == nil || procscan.Stat(child).Alive() {
		t.Errorf("got %v and child %+v, want an error and no child", err, procscan.Stat(child))
	}
}
