package node

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/alertlog"
	"github.com/fairlead-io/fairlead/runtime/notify"
	"github.com/fairlead-io/fairlead/sdk"
)

// An alert is reported once when it is raised and once when it is resolved, even if the leader
// changes in between.
func TestNotifiesOnceAcrossLeaderChange(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var told []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var report notify.Report
		if err := json.NewDecoder(r.Body).Decode(&report); err != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		for _, l := range report.Begun {
			told = append(told, "begun "+l.Text)
		}
		for _, l := range report.Over {
			told = append(told, "over "+l.Text)
		}
	}))
	t.Cleanup(server.Close)
	heard := func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(told)
	}
	nodes := startPrepared(t, func(n *Node) {
		// Keep status checks from resolving the alert that this test records.
		n.thresholds = alertlog.Thresholds{Look: 50 * time.Millisecond, Lasts: time.Hour, Turn: 200 * time.Millisecond}
		n.cfg.File.Notify.URL = sdk.Secret(server.URL)
	}, longLease, longLease, longLease)
	leader := func() (leads *Node) {
		until(t, "there is a leader and the ledger supports alerts", func() bool {
			i := slices.IndexFunc(nodes, func(n *Node) bool { return n.ledger.Leading() && n.peers.Upgraded() })
			if i >= 0 {
				leads = nodes[i]
			}
			return i >= 0
		})
		return leads
	}
	attend := func(a *pb.Attend) {
		t.Helper()
		until(t, "the ledger accepts an alert", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			return leader().peers.Propose(ctx, &pb.Command{Kind: &pb.Command_Attend{Attend: a}}) == nil
		})
	}
	attend(&pb.Attend{Begin: []*pb.Concern{{Key: "port/erp", Kind: "port", Name: "erp", Text: "port erp is down"}}})
	until(t, "the notification is sent and recorded", func() bool {
		return len(heard()) > 0 && leader().alertLog.Known()["port/erp"].GetTold()["http"].GetBegun()
	})
	first := leader()
	if err := first.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	nodes = slices.DeleteFunc(nodes, func(n *Node) bool { return n == first })
	attend(&pb.Attend{End: []string{"port/erp"}})
	until(t, "the resolution is sent", func() bool { return len(heard()) > 1 && len(leader().alertLog.Known()) == 0 })
	if got := heard(); !slices.Equal(got, []string{"begun port erp is down", "over port erp is down"}) {
		t.Errorf("people heard %q", got)
	}
}
