//go:build unix

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLinksBelowTheDirectoryStayWithinGrants(t *testing.T) {
	for _, linked := range []string{"sub", "archive/sub"} {
		t.Run(linked, func(t *testing.T) {
			own, foreign := t.TempDir(), t.TempDir()
			for _, dir := range []string{"sub", "archive/sub"} {
				if err := os.MkdirAll(filepath.Join(own, dir), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			write(t, filepath.Join(own, "sub"), "pay.txt", "salary")
			env := quiet
			env.GrantedDirectories = []string{own}
			s := newSourceUnder(t, env, own, map[string]any{"max_depth": 1, "after_delivery": "move", "move_to": "archive"})
			item := one(t, s)

			link, target := filepath.Join(own, linked), filepath.Join(foreign, "out")
			if err := os.Rename(link, target); err != nil {
				t.Fatal(err)
			}
			if err := os.Symlink(target, link); err != nil {
				t.Fatal(err)
			}
			before := len(names(t, target))
			content, err := s.Open(t.Context(), item)
			if err == nil {
				if linked == "sub" {
					t.Error("the file was read through the link")
				}
				if _, err := consume(t, content, nil); err != nil {
					t.Fatal(err)
				}
			}
			if err := s.Settle(t.Context(), item); err == nil || !strings.Contains(err.Error(), link+" leads to") {
				t.Errorf("settle: got %v, want an error that names the link", err)
			}
			if after := names(t, target); len(after) != before {
				t.Errorf("the foreign directory now has %q", after)
			}
		})
	}
}
