package confine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	root := t.TempDir()
	at := func(path string) string { return filepath.Join(root, path) }
	for _, dir := range []string{"srv/billing/in", "srv/billing-old", "srv/hr/out", "mnt/shared"} {
		if err := os.MkdirAll(at(dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for link, target := range map[string]string{
		"alias":                at("srv"),
		"shared":               at("mnt/shared"),
		"srv/billing/own":      "in",
		"srv/billing/second":   at("mnt/shared"),
		"srv/billing/hr":       at("srv/hr/out"),
		"srv/billing/relative": "../hr",
		"srv/billing/chain":    "hr",
		"srv/billing/up":       "hr/..",
		"srv/billing/old":      "../billing-old",
		"srv/billing/dangling": "../hr/later",
		"srv/billing/cycle":    "cycle",
		"srv/hr/billing":       "../billing",
	} {
		if err := os.Symlink(filepath.FromSlash(target), at(link)); err != nil {
			t.Skipf("cannot create links: %v", err)
		}
	}
	granted := []string{at("alias/billing"), at("shared")}
	for path, link := range map[string]string{
		"alias/billing":              "",
		"alias/billing/in/new/newer": "",
		"alias/billing/own":          "",
		"alias/billing/second/new":   "",
		"alias/billing/cycle":        "",
		"shared/in":                  "",
		"srv/hr/billing":             "", // no grant covers it
		"alias/billing/hr":           "hr",
		"alias/billing/hr/new/newer": "hr",
		"alias/billing/relative/out": "relative",
		"alias/billing/chain":        "chain",
		"alias/billing/up":           "up",
		"alias/billing/old":          "old",
		"alias/billing/dangling":     "dangling",
	} {
		err := Check(granted, at(path))
		if link == "" && err != nil {
			t.Errorf("%s: %v", path, err)
		}
		if link != "" && (err == nil || !strings.Contains(err.Error(), filepath.Join("srv/billing", link)+" leads to")) {
			t.Errorf("%s: got %v, want an error that names the link %s", path, err, link)
		}
	}
}
