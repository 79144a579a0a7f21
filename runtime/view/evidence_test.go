package view

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestSuspectNodeHasTheLeadersError(t *testing.T) {
	s := &api.Status{Cluster: api.ClusterStatus{Leader: "a"}, Nodes: []api.NodeStatus{{Name: "c", State: "suspect", Reason: "not registered"}}}
	addConnectErrors(s, "b", map[string]Report{
		"a": {ConnectErrors: map[string]string{"c": "certificate has expired"}},
		"b": {ConnectErrors: map[string]string{"c": "timeout"}},
	})
	if got := s.Nodes[0].Reason; got != "not registered; a cannot connect to c: certificate has expired" {
		t.Errorf("got %q", got)
	}
}

func TestOnlyHistories(t *testing.T) {
	early := time.Unix(1, 0)
	reports := map[string]Report{
		"holder":   {HistorySince: map[string]time.Time{"holder": early, "gone": early, "replaced": early, "live": early, "copied": early}},
		"replaced": {HistorySince: map[string]time.Time{"replaced": early.Add(time.Hour)}},
		"live":     {HistorySince: map[string]time.Time{"live": early, "copied": early}},
	}
	if got := onlyHistories("holder", reports); !slices.Equal(got, []string{"gone", "replaced"}) {
		t.Errorf("got %v, want gone and replaced", got)
	}
}

func TestOnlyTokensInUseAreReportedAsExpiring(t *testing.T) {
	now := time.Now()
	token := func(age, left time.Duration) *pb.Token {
		return &pb.Token{MadeAtMs: now.Add(-age).UnixMilli(), ExpiresAtMs: now.Add(left).UnixMilli()}
	}
	forQueues := func(t *pb.Token) *pb.Token {
		t.Queues = []string{"orders"}
		return t
	}
	var got []string
	for _, token := range expiringTokens(map[string]*pb.Token{
		"due":             token(720*time.Hour, 2*time.Hour),
		"unused":          token(720*time.Hour, 2*time.Hour),
		"new":             token(time.Minute, time.Hour),
		"expired":         token(720*time.Hour, -time.Hour),
		"expired, unused": token(720*time.Hour, -time.Hour),
		"forever":         {MadeAtMs: now.UnixMilli()},
		"queue":           forQueues(token(720*time.Hour, -time.Hour)),
		"queue, brief":    forQueues(token(3*time.Hour, -2*time.Hour)),
	}, map[string]Report{"a": {UsedTokens: []string{"due", "new", "expired", "forever"}}}, now) {
		got = append(got, token.Name)
	}
	if want := []string{"due", "expired", "queue"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCutOffNodeNamesTheWorkingOnes(t *testing.T) {
	s := &api.Status{Cluster: api.ClusterStatus{QuorumText: "no leader"}, Nodes: []api.NodeStatus{{Name: "a", LeaseMS: 900}, {Name: "b"}, {Name: "c"}}}
	noteWorkingNodes(s, "c")
	if got := s.Cluster.QuorumText; got != "no leader. The cluster is still running on a" {
		t.Errorf("got %q", got)
	}
}
