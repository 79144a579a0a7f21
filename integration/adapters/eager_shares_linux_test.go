package adapters

import (
	"path"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// The consumer runs on the file server, because only there does it learn of a file immediately.
func TestAnEagerConsumerGetsEachFileOnceOnShares(t *testing.T) {
	guest.RunEach(t, func(t *testing.T, s *guest.Share) {
		node, partner := s.Client(t, "node"), s.Client(t, "partner")
		onShare := func(f *eagerFlow, source bool) string {
			f.backlog = 30 // a guest is slow
			dir := f.name
			if source {
				dir += "-in"
			}
			s.Mkdir(t, dir)
			if source {
				f.in = s.Path(dir)
				f.put = func(name string, content []byte) error {
					return testcluster.PutFile(partner.Path(dir, name), content, 0o644)
				}
			} else {
				f.out = s.Path(dir)
				watchNewFiles(t, f.out, f.take)
			}
			return "directory: " + path.Join(guest.MountPoint, dir)
		}
		onClient := func(cfg *cluster.Config) {
			cfg.Profile = testcluster.LongLeaseProfile
			cfg.Wrap = func(_ int, command []string) []string { return node.Wrap(command) }
		}
		for kind, files := range killUnderBacklog(t, "file", onShare, 8, testcluster.Adapters(t, "file"), onClient) {
			t.Errorf("%d %s files, including %q", len(files), kind, files[:min(len(files), 10)])
		}
	})
}
