package queueserver

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
)

func TestServerWaitsForEnoughPeers(t *testing.T) {
	peer := func(name string, alive bool) Peer { return Peer{Name: name, Address: name + ":7949", Alive: alive} }
	for name, c := range map[string]struct {
		peers   []Peer
		servers int
		formed  bool
		want    []string
		waits   bool
	}{
		"standalone":                  {[]Peer{peer("a", true)}, 1, false, nil, false},
		"first start, all up":         {[]Peer{peer("a", true), peer("c", true), peer("b", true)}, 3, false, []string{"a:7949", "b:7949", "c:7949"}, false},
		"first start, one down":       {[]Peer{peer("a", true), peer("b", true), peer("c", false)}, 3, false, nil, true},
		"replacement for a lost node": {[]Peer{peer("a", true), peer("b", true), peer("c", false), peer("d", true)}, 3, false, []string{"a:7949", "b:7949", "d:7949"}, false},
		"later, one other is enough":  {[]Peer{peer("a", true), peer("b", true), peer("c", false)}, 3, true, []string{"a:7949", "b:7949", "c:7949"}, false},
		"later, no peer up":           {[]Peer{peer("a", true), peer("b", false)}, 3, true, nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := routes(c.peers, c.servers, c.formed)
			if !slices.Equal(got, c.want) || (err != nil) != c.waits {
				t.Errorf("got %v, %v; want %v, waiting %t", got, err, c.want, c.waits)
			}
		})
	}
}

// With a different server count, the queues would be deleted or could not be opened.
func TestChangedServerCountIsRejected(t *testing.T) {
	lone, shared := t.TempDir(), t.TempDir()
	for _, dir := range []string{natsstore.Dir(lone).StreamDir("orders"), natsstore.Dir(shared).ClusterDir()} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		dir     string
		servers int
		refused string
	}{
		{lone, 1, ""}, {shared, 3, ""}, {t.TempDir(), 1, ""}, {t.TempDir(), 3, ""},
		{lone, 3, "servers: 1 until they are empty"}, {shared, 1, "restore the previous value"},
	} {
		err := checkDir(c.dir, c.servers)
		if (err != nil) != (c.refused != "") || err != nil && !strings.Contains(err.Error(), c.refused) {
			t.Errorf("%d servers: got %v, want an error with %q", c.servers, err, c.refused)
		}
	}
}

func TestLoneServerExplainsWhyOthersCannotJoinAfterRestore(t *testing.T) {
	_, err := routes([]Peer{{Alive: true}}, 0, false)
	if err == nil || !strings.Contains(err.Error(), "empty data directories") {
		t.Errorf("got %v", err)
	}
}
