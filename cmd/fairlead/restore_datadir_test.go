package main

import (
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

func TestQueuesLeaveWithAnEmptyClusterUnlessTheyMayBeTheBackups(t *testing.T) {
	ours, errOurs := authority.New("edi", time.Now())
	other, errOther := authority.New("edi", time.Now())
	if err := errors.Join(errOurs, errOther); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		ca    []byte
		queue string
		moved bool
	}{
		"no queues":       {nil, "", true},
		"another cluster": {other.PEM(), "orders", true},
		"this cluster":    {ours.PEM(), "orders", false},
		"no CA":           {nil, "orders", false},
	} {
		dir := t.TempDir()
		err := errors.Join(
			os.MkdirAll(queueserver.StorageIn(dir).StreamDir(c.queue), 0o700),
			authority.FilesIn(dir).Write(authority.Credentials{CA: c.ca}))
		if err != nil {
			t.Fatal(err)
		}
		target := &restoreTarget{setup: &nodeSetup{dataDir: dir}, backup: backup{ca: ours}}
		if got := target.entriesOfEmptyCluster(); slices.Contains(got, "queue") != c.moved {
			t.Errorf("%s: moves %q", name, got)
		}
	}
}
