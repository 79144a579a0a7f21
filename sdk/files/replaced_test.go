package files_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func TestNameThatKeepsBeingReplacedGetsTheShortWait(t *testing.T) {
	const gone, same = -1, -2
	for name, c := range map[string]struct {
		properties string
		sizes      []int  // at each poll
		want       string // L is the long wait, s the short one
	}{
		"replaced":             {"", []int{100, 100, 100, gone, 103, gone, 95}, "LLs-s-s"},
		"sizes vary":           {"", []int{100, 98, 101, 99, gone, 300}, "LLLs-s"},
		"then a partial file":  {"", []int{100, 100, 100, gone, 40, 95}, "LLs-LL"},
		"then a quiet period":  {"", []int{100, 100, 100, gone, gone, gone, 100}, "LLs---L"},
		"then a slower writer": {"", []int{100, 100, 100, same, 100}, "LLssL"},
		"slow upload":          {"", []int{0, 0, 0, 10, 20, 30}, "LLLLLL"},
		"restarted upload":     {"", []int{50, 20, 60, 10, 70, 80}, "LLLLLL"},
		"repeated uploads":     {"", []int{50, 100, 50, 100, 50, 100, 50}, "LLLLLLL"},
		"enough time":          {"", []int{9, same, 9, same, 9, 9}, "LLLLLL"},
		"max_write_pause":      {`"max_write_pause": "30s"`, []int{9, 9, 9, 9}, "LLLL"},
		"stable_for":           {`"stable_for": "10s"`, []int{9, 9, 9, 9}, "LLLL"},
	} {
		p, err := sdk.DecodeProperties[pickupProperties]([]byte("{" + c.properties + "}"))
		if err != nil {
			t.Fatal(err)
		}
		race.Synctest(t, func(t *testing.T) {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			dir := t.TempDir()
			path := filepath.Join(dir, "rates.csv")
			env := sdk.Env{PollEvery: 10 * time.Second}
			src, err := files.NewSource(p.location(), folder{dir}, env)
			check(err)
			got := ""
			for _, size := range c.sizes {
				if size == gone {
					check(os.RemoveAll(path))
				} else if size != same {
					check(os.WriteFile(path, make([]byte, size), 0o600))
					check(os.Chtimes(path, time.Now(), time.Now()))
				}
				items, err := src.List(t.Context())
				check(err)
				switch {
				case len(items) == 0:
					got += "-"
				case items[0].StableFor == 2*time.Second:
					got += "s"
				default:
					got += "L"
				}
				time.Sleep(env.PollEvery)
			}
			if got != c.want {
				t.Errorf("%s: got the waits %s, want %s", name, got, c.want)
			}
		})
	}
}
