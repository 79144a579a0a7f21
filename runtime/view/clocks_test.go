package view

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

func TestAlertNamesTheWrongClock(t *testing.T) {
	now := time.Now()
	ahead := func(d time.Duration) Report { return Report{Clock: now.Add(d), requested: now, received: now} }
	slow := func(at time.Duration) Report {
		return Report{Clock: now.Add(at), requested: now, received: now.Add(time.Hour)}
	}
	for name, c := range map[string]struct {
		reports map[string]Report
		want    string
	}{
		"in sync":         {map[string]Report{"b": ahead(time.Second), "c": ahead(-50 * time.Second)}, ""},
		"slow replies":    {map[string]Report{"b": slow(0), "c": slow(time.Hour)}, ""},
		"earlier release": {map[string]Report{"b": {requested: now, received: now}}, ""},
		"another node":    {map[string]Report{"b": ahead(0), "c": ahead(2 * time.Hour)}, "the clock of node c differs from the others by 2h0m0s"},
		"this node":       {map[string]Report{"b": ahead(-time.Hour), "c": ahead(-time.Hour)}, "the clock of node a differs from the others by 1h0m0s"},
		"two nodes":       {map[string]Report{"b": ahead(-2 * time.Minute)}, "the clocks of nodes a and b are out of sync by up to 2m0s"},
	} {
		all := New(Config{Node: "a"}).clocksIn(c.reports)
		var got string
		for _, a := range alerts.With(&api.Status{Cluster: api.ClusterStatus{Quorum: true}}, alerts.Facts{WrongClocks: all.outliers(), ClockSkew: all.skew()}) {
			got += a.Title
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// skewedPeer is a node whose clock is ahead.
type skewedPeer struct {
	peerpb.PeerClient
	ahead time.Duration
}

func (p *skewedPeer) Status(context.Context, *peerpb.StatusRequest, ...grpc.CallOption) (*peerpb.StatusReply, error) {
	data, err := json.Marshal(Report{Clock: time.Now().Add(p.ahead)})
	return &peerpb.StatusReply{Json: data}, err
}

func TestExportIsIncompleteWhereClocksDiffered(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		const now = 24 * time.Hour // after v.start
		v := newJournalView(t)
		peer := &skewedPeer{ahead: 2 * time.Hour}
		member := membership.Member{Name: "b", State: membership.Alive}
		member.Role = "witness"
		v.cfg.Members = func() []membership.Member { return []membership.Member{member} }
		v.cfg.Peer = func(string) (peerpb.PeerClient, error) { return peer, nil }
		commits := 0
		v.cfg.CommitRecords = func(_ context.Context, records ...*journalpb.Record) error {
			commits++
			v.commit(now+peer.ahead, records...)
			return nil
		}
		want := func(from, to time.Duration, gap string) {
			t.Helper()
			since, until := v.start.Add(from), v.start.Add(to)
			deliveries, err := v.DeliveryCoverage(t.Context(), apitypes.DeliveryFilter{Since: since, Until: until})
			check(t, err)
			for _, c := range []*apitypes.Coverage{deliveries, v.EventCoverage(t.Context(), apitypes.EventFilter{Since: since, Until: until})} {
				if c.Complete != (gap == "") || !strings.Contains(strings.Join(c.Gaps, "; "), gap) {
					t.Errorf("from %v to %v: got %+v, want the gap %q", from, to, c, gap)
				}
			}
		}
		want(0, now, "")
		member.Role = "member"
		want(0, now, "clocks differed")
		want(0, now-time.Hour, "")

		for range 2 {
			reports, _ := v.peerReports(t.Context())
			v.recordSkew(t.Context(), v.clocksIn(reports))
		}
		if commits != 1 {
			t.Errorf("the skew was recorded %d times", commits)
		}
		peer.ahead = 0
		time.Sleep(3 * time.Hour) // on the test's own clock
		want(0, now, "clocks differed")
		want(now+time.Hour, now+3*time.Hour, "clocks differed")
		want(0, now+3*time.Hour, "")

		v.cfg.CatchUp = func(context.Context) error { return errors.New("no leader") }
		want(0, now+time.Hour, "cannot reach a quorum") // the latest entry has the fast clock's time
	})
}
