package queues

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestQueueConcernsWritersReadersAndGrantees(t *testing.T) {
	u := usage{queues: map[string]users{"q": {ports: []string{"hr.out"}, locations: []string{"in"}}}}
	s := &pb.State{Grants: map[string]*pb.ApplicationGrants{"tax": {Entries: []string{"queue:q:get"}}, "other": {Entries: []string{"queue:r"}}}}
	for _, stream := range []string{"q", "q" + queuestore.DeadSuffix} {
		if got, want := u.applications(stream, s), []string{"hr", "default", "tax"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", stream, got, want)
		}
	}
}
