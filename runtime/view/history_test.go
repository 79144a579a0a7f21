package view

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/historypages"
	"github.com/fairlead-io/fairlead/runtime/internal/historypages/historypagespb"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// standbyOf returns a view without a history. It reaches owner as node b, with messages of up to 4 MiB.
func standbyOf(t *testing.T, owner *View) (*View, *grpc.Server) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	server := grpc.NewServer()
	historypagespb.RegisterHistoryPagesServer(server, historypages.Server{History: owner})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	check(t, err)
	t.Cleanup(func() { check(t, conn.Close()) })
	v := viewOfHistory(t, openHistory(t))
	v.cfg.Members = func() []membership.Member { return []membership.Member{{Name: "b", State: membership.Alive}} }
	v.cfg.Dial = func(string) (grpc.ClientConnInterface, error) { return conn, nil }
	return v, server
}

func TestStandbyListsAndExportsALargeHistory(t *testing.T) {
	const messages = 250
	owner := viewOfHistory(t, openHistory(t))
	since := time.Now().Add(-time.Hour)
	errorPage := strings.Repeat("<>", 2000) // 24 kB in JSON
	for i := range messages {
		id, at := fmt.Sprint("m", i), since.Add(time.Duration(i)*time.Second)
		owner.cfg.History.Note(tracking.Entry{At: at, Message: id, Location: "in", Kind: tracking.Failed, Port: "out", Text: errorPage})
		noteDelivery(owner.cfg.History, id, at, time.Millisecond)
	}
	v, _ := standbyOf(t, owner)
	filter := api.MessageFilter{History: true, Port: "out", Limit: 5000}
	list, err := v.Messages(t.Context(), filter)
	check(t, err)
	var exported, deliveries int
	check(t, v.ExportMessages(t.Context(), filter, func(*api.Message) error {
		exported++
		return nil
	}))
	check(t, v.ExportDeliveries(t.Context(), apitypes.DeliveryFilter{Port: "out"}, func(*apitypes.Delivery) error {
		deliveries++
		return nil
	}))
	if len(list.Messages) != messages || exported != messages || deliveries != messages {
		t.Errorf("got %d listed, %d exported and %d deliveries, want %d", len(list.Messages), exported, deliveries, messages)
	}
}

func TestListSaysWhereItStoppedSearching(t *testing.T) {
	v := viewOfHistory(t, openHistory(t))
	since := time.Now().Add(-time.Hour)
	for i := range tracking.MaxLimit + 1 {
		v.cfg.History.Note(tracking.Entry{At: since.Add(time.Duration(i) * time.Millisecond), Message: fmt.Sprint("m", i), Location: "in", Kind: tracking.Received})
		if i%500 == 0 { // a query writes the buffered entries
			_, _, err := v.cfg.History.Query(t.Context(), tracking.Query{Limit: 1})
			check(t, err)
		}
	}
	for port, want := range map[string]bool{"quiet": true, "": false} {
		list, err := v.Messages(t.Context(), api.MessageFilter{History: true, Port: port, Limit: 2000})
		check(t, err)
		if strings.Contains(fmt.Sprint(list.Warnings), "stopped searching") != want {
			t.Errorf("port %q: got %d messages and the warnings %q", port, len(list.Messages), list.Warnings)
		}
	}
}

func TestNodeThatAnswersWithAnErrorIsNotCalledUnresponsive(t *testing.T) {
	owner := viewOfHistory(t, openHistory(t))
	v, server := standbyOf(t, owner)
	wantEverywhere := func(want string) {
		t.Helper()
		page, err := v.histories(t.Context(), &peerpb.HistoryRequest{})
		check(t, err)
		state := &pb.State{Sessions: map[string]*pb.Session{"b1": {Node: "b", Incarnation: "b1", Registered: 1}}}
		for place, got := range map[string]string{
			"export":   fmt.Sprint(page.unavailable()),
			"coverage": coverageIn(period{}, &page, historyFacts{members: []string{"b"}}).Summary(),
			"status":   v.nodeStatuses(state, nil, page.failed, nil)[0].Reason,
		} {
			if !strings.Contains(got, want) {
				t.Errorf("%s: got %q, want %q in it", place, got, want)
			}
		}
	}
	check(t, owner.cfg.History.Close(context.Background()))
	wantEverywhere("answered with an error (" + tracking.ErrClosed.Error())
	server.Stop()
	wantEverywhere("not responding")
}
