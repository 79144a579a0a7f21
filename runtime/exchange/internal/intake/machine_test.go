package intake

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// simulation plays the source, the deliveries and the ports of a Machine. An item's key is LANE/PORT/NUMBER.
type simulation struct {
	*Machine
	t            *testing.T
	now          time.Time
	closed       map[string]bool
	source       []string
	running      []string
	idle, parked map[string]bool
	parks        int
	namesRecords bool // an item's LANE is also its record
	tickets      map[string]*items.Ticket
}

// oneSend is a delivery with a single send.
type oneSend struct {
	size  int64
	large bool
}

func (oneSend) Tasks() int               { return 1 }
func (oneSend) IsHalted() bool           { return false }
func (d oneSend) Content() (int64, bool) { return d.size, d.large }

func (s *simulation) wait(key, port string, attempts *ports.Attempts, d oneSend) {
	s.tickets[key] = &items.Ticket{Key: key, Port: port, Attempts: attempts, Delivery: d}
	s.idle[key] = true
	s.Wait(s.tickets[key])
}

// failedOnce returns the attempts of a message whose retry is due after the given time.
func (s *simulation) failedOnce(retry time.Duration) *ports.Attempts {
	attempts := &ports.Attempts{}
	port := ports.NewSet(map[string]ports.Policy{"out": {Attempts: 1, Interval: retry}}).Get("out")
	port.Breaker.Report(attempts, errors.New("500"), s.now)
	return attempts
}

func field(key string, i int) string { return strings.Split(key, "/")[i] }

func newSimulation(t *testing.T, ordered bool) *simulation {
	s := &simulation{t: t, now: time.Unix(1e9, 0), closed: map[string]bool{}, idle: map[string]bool{}, parked: map[string]bool{}}
	s.tickets = map[string]*items.Ticket{}
	s.Machine = New(Config{
		MaxInFlight: 2, Ordered: ordered, Routed: true, SeveralPorts: true, Log: slog.New(slog.DiscardHandler),
		Lane: func(p map[string]string) (string, error) { return p["lane"], nil },
		Now:  func() time.Time { return s.now }, Canceled: func() bool { return false },
		Port: func(name string) PortView {
			return PortView{Closed: s.closed[name], Paused: s.closed[name], Lasting: s.closed[name]}
		},
		Turn: func(name string, _ *ports.Attempts) ports.Turn {
			if s.closed[name] {
				return ports.Turn{Wait: time.Minute}
			}
			return ports.Turn{}
		},
		Watch: func(string) {},
	}, Inherited{})
	s.Attached()
	return s
}

// isNext reports whether no undelivered item must go before this one.
func (s *simulation) isNext(key string) bool {
	inOrder := s.cfg.Ordered || s.namesRecords
	return !inOrder || key == s.source[slices.IndexFunc(s.source, func(k string) bool { return field(k, 0) == field(key, 0) })]
}

func (s *simulation) perform() {
	for _, effect := range s.Ready() {
		switch e := effect.(type) {
		case Start:
			if slices.Contains(s.running, e.Key()) || !slices.Contains(s.source, e.Key()) || !s.isNext(e.Key()) || len(s.running) >= (maxIdle+1)*s.cfg.MaxInFlight {
				s.t.Fatalf("%s started beside %v; the source has %v", e.Key(), s.running, s.source)
			}
			s.running = append(s.running, e.Key())
		case Resume:
			s.idle[e.Key] = false
		case Park:
			s.parked[e.Key] = true
			s.parks++
		}
	}
}

func (s *simulation) list() {
	l := &adapterpb.Listing{Final: true}
	for _, key := range s.source {
		l.Items = append(l.Items, &adapterpb.Item{Key: key, Context: map[string]string{"lane": field(key, 0)}})
		if s.namesRecords {
			l.Items[len(l.Items)-1].Record = field(key, 0)
		}
	}
	s.Handle(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}})
}

// advance takes a delivery one step further, and reports whether it could.
func (s *simulation) advance(key string) bool {
	defer s.perform()
	switch port := field(key, 1); {
	case s.idle[key]:
		return false
	case s.tickets[key] != nil:
		s.Queues.EndSend(s.tickets[key])
		delete(s.tickets, key)
		return true
	case !s.closed[port]:
		s.SetFate(key, &pb.Fate{State: pb.Fate_SETTLED}, false)
		s.source = slices.DeleteFunc(s.source, func(k string) bool { return k == key })
	case !s.parked[key]:
		s.SetFate(key, &pb.Fate{State: pb.Fate_INTENDED}, true)
		s.wait(key, port, &ports.Attempts{}, oneSend{})
		return true
	}
	s.running, s.parked[key] = slices.DeleteFunc(s.running, func(k string) bool { return k == key }), false
	s.Finished(key, items.Outcome{Delivered: !slices.Contains(s.source, key)})
	return true
}

// checkProgress requires that every item arrives whose port is open and whose turn it is.
func (s *simulation) checkProgress() {
	for range ConfirmingListings + 2 {
		s.list()
		s.Tick(false)
		for s.perform(); slices.ContainsFunc(slices.Clone(s.running), s.advance); {
		}
	}
	for _, key := range s.source {
		if !s.closed[field(key, 1)] && s.isNext(key) {
			s.t.Fatalf("%s waits although only %v are closed", key, s.closed)
		}
	}
}

func TestRandomEventsKeepOrderLimitsAndProgress(t *testing.T) {
	parks := 0
	for seed := range uint64(130) {
		r, s := rand.New(rand.NewPCG(seed, 0)), newSimulation(t, seed%2 == 0)
		t.Log("seed", seed)
		s.namesRecords = seed >= 100
		for i := range 1000 {
			switch n, port := r.IntN(100), strconv.Itoa(r.IntN(3)); {
			case n < 15:
				s.source = append(s.source, fmt.Sprintf("%d/%s/%d", r.IntN(40), port, i))
			case n < 25:
				s.list()
			case n < 26:
				s.closed[port] = r.IntN(3) > 0
				s.Queues.Recheck()
			case n < 27:
				s.checkProgress()
			case n < 28:
				s.Attached()
			case n < 31:
				s.now = s.now.Add(TickInterval)
				s.Tick(false)
			case len(s.running) > 0:
				s.advance(s.running[r.IntN(len(s.running))])
			}
			s.perform()
		}
		clear(s.closed)
		s.checkProgress()
		entries := 0
		for _, q := range s.Queues.byPort {
			entries += q.len()
		}
		if entries+len(s.Queues.loaded)+len(s.Queues.yielded)+len(s.Parking.parked)+len(s.lanes.byKey)+len(s.records.lines) != 0 {
			t.Fatalf("left behind: %d entries, %+v, %+v, %d lanes", entries, s.Queues, s.Parking, len(s.lanes.byKey))
		}
		parks += s.parks
	}
	if parks == 0 {
		t.Error("no item was ever parked")
	}
}

func TestSendersThatWaitInVainLeaveRoomForOthers(t *testing.T) {
	for retry, want := range map[time.Duration]int{time.Second: 0, 5 * time.Minute: 1} {
		s := newSimulation(t, false)
		s.source = []string{"a", "b"}
		for _, key := range s.source {
			s.offered(&adapterpb.Offer{Item: &adapterpb.Item{Key: key, Request: &adapterpb.Request{}}, TimeoutMs: 30_000})
			s.perform()
			s.wait(key, "out", s.failedOnce(retry), oneSend{})
			s.perform()
		}
		if s.parks != want {
			t.Errorf("retry in %v: %d senders were answered early, want %d", retry, s.parks, want)
		}
	}
}

// listVersions lists files that all have the same path.
func (s *simulation) listVersions(keys ...string) {
	l := &adapterpb.Listing{Final: true}
	for _, key := range keys {
		l.Items = append(l.Items, &adapterpb.Item{Key: key, Context: samePath})
	}
	s.source = keys
	s.listed(l)
	s.perform()
}

var samePath = map[string]string{"file.path": "/in/a", "file.name": "a"}

func TestFilesOfAnAdapterWithoutRecordsStayInOrder(t *testing.T) {
	s := newSimulation(t, false)
	s.SetFate("/p/1", &pb.Fate{State: pb.Fate_INTENDED, MessageId: "1", Pending: []string{"p"}}, true)
	s.listVersions("/p/2", "/p/1", "/p/3")
	for _, want := range []string{"/p/1", "/p/2", "/p/3"} {
		if !slices.Equal(s.running, []string{want}) {
			t.Fatalf("%v are running, want %s", s.running, want)
		}
		s.advance(want)
	}
}
