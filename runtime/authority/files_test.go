package authority_test

import (
	"os"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/authority"
)

func writeCredentials(t *testing.T) authority.Files {
	t.Helper()
	files := authority.FilesIn(t.TempDir())
	check(t, files.Write(authority.Credentials{CA: []byte("ca"), Node: []byte("node"), GossipKey: []byte("gossip"), Founding: []byte("ca key")}))
	return files
}

func TestRenewalLeavesTheOtherCredentials(t *testing.T) {
	files := writeCredentials(t)
	check(t, files.Write(authority.Credentials{Node: []byte("renewed")}))
	for path, want := range map[string]string{files.CA(): "ca", files.Node(): "renewed", files.GossipKey(): "gossip"} {
		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v, want %q", path, got, err, want)
		}
	}
}

func TestCAKeyIsOnDiskOnlyUntilTheClusterIsFounded(t *testing.T) {
	files := writeCredentials(t)
	if got, err := files.Founding(); err != nil || string(got) != "ca key" {
		t.Fatalf("before: got %q, %v, want the key", got, err)
	}
	check(t, files.Founded())
	if got, err := files.Founding(); err != nil || got != nil {
		t.Errorf("after: got %q, %v, want nothing", got, err)
	}
	if !files.Exist() {
		t.Error("the node's credentials are gone too")
	}
}
