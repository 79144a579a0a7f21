package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/plugins/internal/filetest"
)

func newSite(dir string, props map[string]any) filetest.Site {
	return filetest.Site{
		Protocol: "ftp", Dir: dir, Props: props,
		Source: filetest.NewOpener(openSource), Sink: filetest.NewOpener(openSink),
	}
}

// atEveryServer runs a test against every real server, and against the embedded one with both
// listing types.
func atEveryServer(t *testing.T, test func(*testing.T, filetest.Site)) {
	for name, cfg := range map[string]ftpd.Config{"embedded": {}, "embedded with LIST": {DisableMLSD: true}} {
		t.Run(name, func(t *testing.T) {
			s := startServer(t, cfg)
			test(t, newSite(s.Dir, s.props))
		})
	}
	everyRealServer(t, func(t *testing.T, s *realServer) { test(t, newSite(s.Dir, s.props)) })
}

func TestSuccessorAdoptsClaims(t *testing.T) {
	t.Parallel()
	atEveryServer(t, filetest.SuccessorAdoptsClaims)
}

func TestClaimSurvivesLostReply(t *testing.T) {
	t.Parallel()
	atEveryServer(t, filetest.ClaimSurvivesLostReply)
}

func TestFileChangedBeforeClaimIsDetected(t *testing.T) {
	t.Parallel()
	atEveryServer(t, filetest.FileChangedBeforeClaimIsDetected)
}

func TestSubdirectoriesDoneFilesAndMoves(t *testing.T) {
	t.Parallel()
	atEveryServer(t, filetest.SubdirectoriesDoneFilesAndMoves)
}

func TestRemovedAndUnreadableDirectoriesAreDistinguished(t *testing.T) {
	t.Parallel()
	everyRealServer(t, func(t *testing.T, s *realServer) {
		filetest.Put(t, s.Dir, "closed/a.edi", "x")
		filetest.Put(t, s.Dir, "b.edi", "x")
		if err := os.Chmod(filepath.Join(s.Dir, "closed"), 0); err != nil {
			t.Fatal(err)
		}
		src := newSource(t, with(s.props, "stable_for", "0s", "max_depth", 1))
		_, err := src.List(testContext(t))
		if err == nil {
			t.Fatal("a listing without a directory that is there is taken for complete")
		}
		mustContain(t, err, "closed", "exclude_directories")
		open := newSource(t, with(s.props, "stable_for", "0s", "max_depth", 1, "exclude_directories", []string{"closed"}))
		if got := itemNames(list(t, open)); !slices.Equal(got, []string{"b.edi"}) {
			t.Errorf("listed %q", got)
		}
	})
}
