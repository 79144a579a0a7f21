package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/guest"
)

// A file that is created in the same clock tick as the last leaves its directory's times unchanged.
func TestListingOnNFS3HasTheNewestFile(t *testing.T) {
	guest.Run(t, guest.NFS3, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "in")
		dir := s.Client(t, "node").Path("in")
		f := newFolder(dir, quiet)
		for i := range 100 {
			write(t, s.Path("in"), fmt.Sprint(i), "")
			entries, err := f.List(t.Context(), dir)
			if err != nil || len(entries) != i+1 {
				t.Fatalf("listed %d of %d files: %v", len(entries), i+1, err)
			}
		}
	})
}

// The partner keeps the old version under another name, so the client's handle of it stays valid.
func TestClaimOnAShareShowsTheFileThatWasRenamed(t *testing.T) {
	guest.RunEach(t, func(t *testing.T, s *guest.Share) {
		s.Mkdir(t, "in")
		dir := s.Client(t, "node").Path("in")
		f := newFolder(dir, quiet)
		name, claim := filepath.Join(dir, "stock.csv"), filepath.Join(dir, "claim")
		onServer := write(t, s.Path("in"), "stock.csv", "first")
		_, err := f.Stat(t.Context(), name)
		succeed(t, err)
		succeed(t, os.Rename(onServer, onServer+".old"))
		write(t, s.Path("in"), "stock.csv", "corrected")
		succeed(t, f.Rename(t.Context(), name, claim, true))
		info, err := f.Stat(t.Context(), claim)
		succeed(t, err)
		if want := len("corrected"); info.Size() != int64(want) {
			t.Errorf("the claim has %d bytes, want the correction's %d", info.Size(), want)
		}
	})
}
