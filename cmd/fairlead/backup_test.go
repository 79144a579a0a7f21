package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

func TestIncompleteBackupKeepsTheLastCompleteOne(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "pass", "a long test passphrase")
	for _, night := range []struct {
		content    string
		incomplete bool
		previous   string
	}{
		{"monday", false, ""},
		{"tuesday", true, "monday"},
		{"wednesday", true, "monday"},
		{"thursday", false, ""},
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/octet-stream")
			w.Header().Set("Trailer", "Fairlead-Backup")
			fmt.Fprint(w, night.content)
			w.Header().Set("Fairlead-Backup", fmt.Sprintf(`{"incomplete": %t}`, night.incomplete))
		}))
		got := fairlead(t, "backup", "edi.age", "--passphrase-file", "pass", "--address", node.URL)
		if piped := fairlead(t, "backup", "-", "--passphrase-file", "pass", "--address", node.URL); piped.out != night.content || piped.code != got.code {
			t.Errorf("%+v: backup to standard output gave %+v", night, piped)
		}
		node.Close()
		content, _ := os.ReadFile("edi.age")
		previous, _ := os.ReadFile("edi.age.before-incomplete")
		if string(content) != night.content || string(previous) != night.previous {
			t.Errorf("%+v: the files have %q and %q after %+v", night, content, previous, got)
		}
	}
}

func TestBackupNeedsRegularFile(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "pass", "a long test passphrase")
	files := []string{"."}
	if os.Symlink("pass", "link") == nil { // needs a privilege on Windows
		files = append(files, "link")
	}
	for _, file := range files {
		got := fairlead(t, "backup", file, "--passphrase-file", "pass", "--address", "unix:absent.sock")
		if !strings.Contains(got.err, "; specify a") {
			t.Errorf("backup to %s: got %+v, want a refusal", file, got)
		}
	}
}

func TestBackupThatKillsItsNodeMentionsMemory(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "pass", "a long test passphrase")
	node := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		panic(http.ErrAbortHandler)
	}))
	defer node.Close()
	if got := fairlead(t, "backup", "edi.age", "--passphrase-file", "pass", "--address", node.URL); !strings.Contains(got.err, "256 MiB") {
		t.Errorf("got %+v", got)
	}
}

func TestAShortPassphraseDoesNotStopAScheduledBackup(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "pass", "x")
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/octet-stream")
		fmt.Fprint(w, "sealed")
	}))
	defer node.Close()
	if got := fairlead(t, "backup", "-", "--passphrase-file", "pass", "--address", node.URL); got.out != "sealed" || !strings.Contains(got.err, "at least 12 characters") {
		t.Errorf("got %+v", got)
	}
}
