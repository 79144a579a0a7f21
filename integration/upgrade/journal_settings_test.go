package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// A release without a journal must not drop its settings, or the defaults would delete receipts later.
// It must also restore a backup that has a journal.
func TestJournalSettingsAndBackupsSurviveGoingBack(t *testing.T) {
	eachRelease(t, only(released.Seventh), []string{"file"}, func(t *testing.T, before, now testcluster.Build) {
		f := startFleet(t, 1, now)
		n := f.Nodes[0]
		cli := f.CLI(t, n)
		cli.Env = append(cli.Env, "FAIRLEAD_PASSPHRASE=correct horse")
		cli.Run("cluster", "set", "journal.max_bytes=8GiB")
		cli.Run("backup", "edi.age")
		f.replace(t, n, before)
		_, _ = cli.Try("cluster", "set", "history.max_age=30d")
		f.replace(t, n, now)
		cli.AwaitOutput("of 8 GiB", "status")

		f.Stop(t, n)
		must(t, os.RemoveAll(filepath.Join(n.Dir, "data")))
		cli.Binary = before.Binary
		if out := cli.Run("restore", "edi.age", "-c", filepath.Join(n.Dir, "node.yaml")); !strings.Contains(out, "Restored") {
			t.Errorf("the restore says: %s", out)
		}
	})
}
