package queues

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestOnlyUnsharedReadersAreListed(t *testing.T) {
	u := usage{readers: map[[2]string]users{
		{"orders", "fairlead"}: {locations: []string{"alone"}},
		{"orders", "pool"}:     {locations: []string{"one", "other"}},
		{"orders", "app"}:      {locations: []string{"beside-applications"}},
	}}
	if got, want := u.soleReaders(), []queuestore.SoleReader{{Location: "alone", Queue: "orders", Reader: "fairlead"}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	u.incomplete = true
	if got := u.soleReaders(); got != nil {
		t.Errorf("got %v, although some location may read any queue", got)
	}
}

func TestReadersAreListedOnceTheAdaptersAreLoaded(t *testing.T) {
	access := filepath.Join(t.TempDir(), "access.json")
	u := usage{incomplete: true, readers: map[[2]string]users{{"orders", "fairlead"}: {locations: []string{"in"}}}}
	list := soleReaderList{path: queuestore.SoleReadersFile(access), usageOf: func(*config.Deployment) usage { return u }}
	d := &config.Deployment{}
	list.update(d, time.Now())
	u.incomplete = false
	list.update(d, time.Now().Add(incompleteInterval))
	if reader := (queuestore.SoleReader{Location: "in", Queue: "orders", Reader: "fairlead"}); !reader.Listed(access) {
		t.Error("the reader is not listed")
	}
}
