package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestHelpShowsCommandsPagesAndSuggestions(t *testing.T) {
	t.Parallel()
	fairlead(t, "help").expect(t, exitOK, "Develop:")
	fairlead(t, "help", "message", "resume").expect(t, exitOK, "Usage:\n  fairlead message resume")
	fairlead(t, "help", "retries").expect(t, exitOK, "# Retry failed sends", "](reference/delivery#messages-in-doubt)")
	fairlead(t, "help", "tables").expect(t, exitOK, "# Repeat entries for many partners")
	fairlead(t, "help", "docs/reference/connections.md").expect(t, exitOK, "## Proxy")
	fairlead(t, "help", "messages").expect(t, exitOK, "fairlead help how-to/messages ", "fairlead help reference/messages ")
	fairlead(t, "help", "fixed", "width", "file").expect(t, exitOK, "fairlead help steps/flat-files ")
	fairlead(t, "help", "backup").expect(t, exitOK, "Usage:", "See also: fairlead help how-to/backup")
	fairlead(t, "help", "configs/prometheus/alerts.yml").expect(t, exitOK, "alert: Fairlead")
	fairlead(t, "help", "install#missing").expect(t, exitInvalid, `has no section "missing"`)
	fairlead(t, "help", "xyzzy").expect(t, exitInvalid, "fairlead help index")
}

func TestHelpWritesTheSite(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "site")
	fairlead(t, "help", "--site", dir, "tables").expect(t, exitInvalid, "whole manual")
	fairlead(t, "help", "--site", dir).expect(t, exitOK)
	if _, err := os.Stat(filepath.Join(dir, "how-to", "tables.html")); err != nil {
		t.Error(err)
	}
}
