package deployed

import (
	"log/slog"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// replica is a ledger whose state is locked during View.
type replica struct {
	mu    sync.Mutex
	state *pb.State
}

func (r *replica) View(look func(*pb.State)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	look(r.state)
}

func deployment(t *testing.T, version uint64, source string) *pb.Deployment {
	t.Helper()
	d, err := config.ParseDeployment("a.yaml", []byte(source), config.Facts{})
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := d.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return &pb.Deployment{Version: version, Parsed: parsed}
}

// Compiling thousands of routes takes longer than a lease lasts.
func TestDecodingDoesNotBlockLedger(t *testing.T) {
	r := &replica{state: &pb.State{Deployments: []*pb.Deployment{deployment(t, 1, "hosts: {h: {clustered: true}}")}}}
	c := New(r, slog.New(slog.DiscardHandler))
	c.decoding.Lock()
	groups := make(chan []config.Group, 1)
	go c.View(func(s *pb.State) { groups <- c.GroupsOf(s) })
	for range 1000 {
		r.View(func(*pb.State) {}) // would block if decoding held the lock
	}
	select {
	case <-groups:
		t.Fatal("the callback saw a deployment that was not decoded")
	default:
	}
	c.decoding.Unlock()
	if got := await.Receive(t, "the groups", groups); len(got) != 1 || got[0].Name != "h" {
		t.Errorf("groups %v, want that of host h", got)
	}
}

func TestCurrentDeploymentFollowsState(t *testing.T) {
	r := &replica{state: &pb.State{}}
	c := New(r, slog.New(slog.DiscardHandler))
	hosts := func() (local int, known bool) {
		c.View(func(s *pb.State) {
			if v := c.Now(s); v != nil {
				local, known = len(v.Local()), true
			}
		})
		return local, known
	}
	if _, known := hosts(); known || c.Newest() != nil {
		t.Error("a deployment before the first")
	}
	for version, source := range []string{"hosts: {a: {}}", "hosts: {a: {}, b: {}, c: {clustered: true}}"} {
		r.View(func(s *pb.State) { s.Deployments = append(s.Deployments, deployment(t, uint64(version+1), source)) })
		if got, _ := hosts(); got != version+1 {
			t.Errorf("version %d: %d hosts that are not clustered, want %d", version+1, got, version+1)
		}
	}
}

// Raising the ledger's version records the inherited defaults, without a new deployment.
func TestInheritedDefaultsFollowTheLedgerVersion(t *testing.T) {
	const source = "receive_locations: {in: {adapter: sql, endpoint: {query: q}, to: [out]}}\nsend_ports: {out: {adapter: file}}"
	r := &replica{state: &pb.State{Version: 6, Deployments: []*pb.Deployment{deployment(t, 1, source)}}}
	c := New(r, slog.New(slog.DiscardHandler))
	for _, want := range []string{"alert", "send"} {
		c.View(func(s *pb.State) {
			if got := c.Of(s).WithAdapterDefaults(nil).ReceiveLocations["in"].Endpoint["on_change"]; got != want {
				t.Errorf("ledger version %d: got on_change: %v, want %s", s.GetVersion(), got, want)
			}
			s.Version = 8
			s.Deployments[0].InheritedDefaults = "0.4"
		})
	}
}
