package queues

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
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
