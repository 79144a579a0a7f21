package testcluster

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
)

// Feed adds the items to the source, spread over roughly the given duration.
func Feed(t testing.TB, items []cluster.Item, over time.Duration, put func(i int, item cluster.Item)) *sync.WaitGroup {
	var wg sync.WaitGroup
	wg.Go(func() {
		tick := time.NewTicker(over / time.Duration(len(items)))
		defer tick.Stop()
		for i, item := range items {
			put(i, item)
			select {
			case <-tick.C:
			case <-t.Context().Done():
				return
			}
		}
	})
	t.Cleanup(wg.Wait)
	return &wg
}

// Verify checks that out has the hash of each item exactly once.
func Verify(t testing.TB, in []cluster.Item, out []string) {
	t.Helper()
	v := cluster.Judge(in, out)
	t.Log(v)
	if !v.OK() {
		t.Errorf("%v\n%s", v, strings.Join(v.Problems, "\n"))
	}
}

// VerifyDirectory checks that the directory contains each item exactly once.
func VerifyDirectory(t testing.TB, in []cluster.Item, dir string) {
	t.Helper()
	var hashes []string
	for _, name := range FinalNames(t, dir) {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		hashes = append(hashes, cluster.Hash(data))
	}
	Verify(t, in, hashes)
}
