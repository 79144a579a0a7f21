package main

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/filetest"
)

func newSite(dir string, props map[string]any) filetest.Site {
	return filetest.Site{
		Protocol: "sftp", Dir: dir, Props: props,
		Source: filetest.NewOpener(openSource), Sink: filetest.NewOpener(openSink),
	}
}

// atEveryServer runs a test against the embedded server and OpenSSH.
func atEveryServer(t *testing.T, test func(*testing.T, filetest.Site)) {
	t.Run("embedded", func(t *testing.T) {
		s := startServer(t)
		test(t, newSite(s.Dir, s.props))
	})
	t.Run("OpenSSH", func(t *testing.T) {
		test(t, newSite(startOpenSSH(t)))
	})
}

func TestSuccessorAdoptsClaims(t *testing.T) {
	atEveryServer(t, filetest.SuccessorAdoptsClaims)
}

func TestClaimSurvivesLostReply(t *testing.T) {
	atEveryServer(t, filetest.ClaimSurvivesLostReply)
}

func TestFileChangedBeforeClaimIsDetected(t *testing.T) {
	atEveryServer(t, filetest.FileChangedBeforeClaimIsDetected)
}

func TestSubdirectoriesDoneFilesAndMoves(t *testing.T) {
	atEveryServer(t, filetest.SubdirectoriesDoneFilesAndMoves)
}
