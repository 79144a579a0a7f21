package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/filetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// duplicati/duplicati#6005: Pure-FTPd ends a listing at its limit with a success code.
func TestInteropTruncatedListingDrains(t *testing.T) {
	t.Parallel()
	const limit, count = 8, 20
	server := startReal(t, "pureftpd", fmt.Sprintf("EXTRA=--limitrecursion %d:5", limit))
	for _, listing := range []string{listingMLSD, listingLIST, listingNLST} {
		directory := server.folder(t, listing)
		s := server.below(directory)
		for i := range count {
			s.write(t, fmt.Sprintf("%02d.edi", i), []byte("x"))
		}
		src := newSource(t, with(s.props, "directory", directory, "listing", listing))
		for left := count; left > 0; left = len(s.names(t)) {
			items, err := src.List(testContext(t))
			if len(items) < left || err != nil {
				mustContain(t, err, "Output truncated", "LimitRecursion")
			}
			if len(items) == 0 || err != nil && !errors.Is(err, sdk.ErrTruncated) {
				t.Fatalf("%s: listed %d of %d files: %v", listing, len(items), left, err)
			}
			for _, item := range items {
				filetest.WantContent(t, src, item, "x")
				if err := src.Settle(testContext(t), item); err != nil {
					t.Fatalf("%s: settle: %v", listing, err)
				}
			}
		}
		list(t, src) // complete again
	}
}

func TestInteropUnreadableDirectoryIsNotEmpty(t *testing.T) {
	t.Parallel()
	s := startReal(t, "vsftpd")
	s.below(s.folder(t, "in")).write(t, "a", []byte("x"))
	if err := os.Chmod(filepath.Join(s.Dir, "in"), 0o711); err != nil {
		t.Fatal(err)
	}
	_, err := newSource(t, with(s.props, "directory", "in")).List(testContext(t))
	mustContain(t, err, "failed to open directory", "permission to read")
}

// A 550 reply may also mean "permission denied". Only a complete listing shows that a file is gone.
func TestTruncatedListingDoesNotProveThatAFileIsGone(t *testing.T) {
	t.Parallel()
	item := list(t, newSource(t, startScripted(t, "MLST", map[string]handler{"MLSD": sends(mlsdOne)}).props()))["a"]
	s := startScripted(t, "MLST", map[string]handler{
		"MLST": says("550 no"), "RETR": says("550 no"),
		"MLSD": func(c *scriptedConn, _ string) {
			c.transferEnding("226-Options: -a -l\r\n226 Output truncated to 1 matches", func(data net.Conn) {
				fmt.Fprint(data, "type=file;size=5;modify=20260105103300; other\r\n")
			})
		},
	})
	src := newSource(t, s.props())
	_, readErr := read(t, src, item)
	for _, err := range []error{readErr, src.Settle(testContext(t), item)} {
		if !sdk.IsBusy(err) {
			t.Errorf("got %v, want Busy", err)
		}
	}
}
