package race

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestLastBubbleRestoresParallelism(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(3))
	enterBubble()
	enterBubble()
	for _, want := range []int{1, 3} {
		leaveBubble()
		if got := runtime.GOMAXPROCS(0); got != want {
			t.Errorf("GOMAXPROCS is %d, want %d", got, want)
		}
	}
}

func TestEveryBubbleIsProtected(t *testing.T) {
	var exposed []string
	serialized := map[string]bool{}
	for _, dir := range []string{"cmd", "demo", "internal", "plugins", "runtime", "sdk"} {
		err := filepath.WalkDir(filepath.Join("../../..", dir), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			if strings.Contains(string(source), "synctest.Test(") {
				exposed = append(exposed, path)
			}
			if strings.Contains(string(source), "race.SerializeTimers()") {
				serialized[filepath.Dir(path)] = true
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, path := range exposed {
		if !serialized[filepath.Dir(path)] {
			t.Errorf("%s can crash the race detector: replace synctest.Test with race.Synctest", path)
		}
	}
}
