package web

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
)

var (
	screenshots = flag.String("screenshots", "", "write a picture of every page, in both themes and at three widths, to this directory")
	onlyShots   = flag.String("shots", "", "write only the pictures whose names match this regular expression")
)

var screenWidths = []int{360, 800, 1440}

// TestScreenshots is for people who change the console's design.
func TestScreenshots(t *testing.T) {
	if *screenshots == "" {
		t.Skip("needs -screenshots DIR")
	}
	b, wanted := chromium.Start(t), regexp.MustCompile(*onlyShots)
	node := serveBackend(t, newEstate(0))
	pages := map[string]string{"large": serveBackend(t, newEstate(500)) + "/", "empty": serveBackend(t, &estate{cluster: &cluster{}, status: emptyStatus}) + "/", "missing": node + "/missing"}
	for _, page := range estatePages {
		path, _, _ := strings.Cut(page, "?")
		pages[fmt.Sprintf("%.14s", "page"+strings.ReplaceAll(path, "/", "_"))] = node + page
	}
	for name, address := range pages {
		for _, theme := range []string{"light", "dark"} {
			for _, width := range screenWidths {
				file := fmt.Sprintf("%s-%s-%d.png", name, theme, width)
				if !wanted.MatchString(file) {
					continue
				}
				b.Emulate(theme, width, 600)
				b.Open(address)
				b.Emulate(theme, width, min(int(b.Run("document.documentElement.scrollHeight").(float64)), 2000))
				var shot struct{ Data []byte }
				b.Call("Page.captureScreenshot", nil, &shot)
				if err := os.WriteFile(filepath.Join(*screenshots, file), shot.Data, 0o600); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}
