package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/guest"
)

// The adapter and the checks use separate clients.
func TestConformanceOnShares(t *testing.T) {
	guest.RunEach(t, func(t *testing.T, s *guest.Share) {
		node, partner := s.Client(t, "node"), s.Client(t, "partner")
		onShare := func(t testing.TB) *place {
			t.Helper()
			dir, err := os.MkdirTemp(partner.Path(), "place")
			if err != nil {
				t.Fatal(err)
			}
			return &place{dir, node.Path(filepath.Base(dir))}
		}
		t.Run("source", func(t *testing.T) { checkSources(t, onShare, await.Limit) })
		t.Run("sink", func(t *testing.T) { checkSinks(t, onShare, await.Limit) })
	})
}
