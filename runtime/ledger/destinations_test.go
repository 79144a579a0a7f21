package ledger

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	testFolder = iota + 1
	realFolder
)

// portWorld drives one item of the location "orders" through deployments with different ports.
type portWorld struct {
	t *testing.T
	m *Machine
}

var ordersSource = map[string]string{"orders": "ftp://a"}

func newPortWorld(t *testing.T, version uint32) portWorld {
	return portWorld{t, owned(t, version, ordersSource)}
}

func destinationsAt(ports map[string]uint64) map[string]*pb.Destination {
	all := map[string]*pb.Destination{}
	for name, place := range ports {
		all[name] = &pb.Destination{Written: place, Secrets: []string{"folder"}}
	}
	return all
}

func (w portWorld) deploy(ports, previous map[string]uint64) {
	w.t.Helper()
	c := reading(w.m.version()+1, 0, ordersSource, nil)
	c.GetDeploy().Destinations, c.GetDeploy().PreviousDestinations = destinationsAt(ports), destinationsAt(previous)
	do(w.t, w.m, c)
}

func (w portWorld) change(changes ...*pb.FateChange) {
	w.t.Helper()
	for _, c := range changes {
		c.Location, c.Key = "orders", "a"
	}
	batch := taken("orders", "a")
	batch.GetFates().Changes = changes
	do(w.t, w.m, batch)
}

func (w portWorld) fate() *pb.Fate { return w.m.s.Locations["orders"].GetFates()["a"] }

func (w portWorld) deliver(port string) {
	w.t.Helper()
	w.change(intended("a", "id", port), &pb.FateChange{Change: &pb.FateChange_Delivered{Delivered: PortsOf(w.m.s).DestinationsOf(appname.Default)[port].Delivered(port)}})
}

func (w portWorld) suspendFor(port string) {
	w.t.Helper()
	w.change(&pb.FateChange{Change: &pb.FateChange_Suspend{Suspend: &pb.Suspend{Reason: "owed", Missing: []string{port}, KeepDeliveries: true}}})
}

func (w portWorld) resume() {
	w.t.Helper()
	c := orderOf(pb.OrderItems_RESUME, "a", "id", "")
	c.GetOrderItems().Items[0].Location = "orders"
	do(w.t, w.m, c)
}

func (w portWorld) wantHas(port string, want bool) {
	w.t.Helper()
	if got := PortsOf(w.m.s).DestinationsOf(appname.Default)[port].Has(w.fate(), port); got != want {
		w.t.Errorf("port %s has the message: got %t, want %t; fate %v, deliveries %v", port, got, want, w.fate(), w.fate().GetDeliveries())
	}
}

func TestDeliveryBelongsToDestination(t *testing.T) {
	for name, first := range map[string]uint64{"first destination": testFolder, "later destination": 99} {
		t.Run(name, func(t *testing.T) {
			w := newPortWorld(t, 5)
			w.deploy(map[string]uint64{"erp": first}, nil)
			w.deploy(map[string]uint64{"erp": testFolder}, nil)
			w.deliver("erp")
			if got := len(w.fate().GetDeliveries()); (got == 0) != (first == testFolder) {
				t.Errorf("%d recorded deliveries; only one to a later destination needs a record", got)
			}
			w.wantHas("erp", true)
			w.deploy(map[string]uint64{"erp": realFolder}, nil)
			w.wantHas("erp", false)
			w.deploy(map[string]uint64{"erp": realFolder, "renamed": testFolder}, nil)
			w.wantHas("renamed", true)
			w.deploy(map[string]uint64{"erp": testFolder, "second": testFolder}, nil)
			w.wantHas("erp", true)
			w.wantHas("second", false)
		})
	}
}

func TestChangedSecretChangesDestination(t *testing.T) {
	w := newPortWorld(t, 5)
	w.deploy(map[string]uint64{"erp": testFolder}, nil)
	w.deliver("erp")
	w.m.s.Vault = &pb.Vault{Secrets: map[string]*pb.Secret{"password": {Changed: 7}}}
	w.wantHas("erp", true)
	w.m.s.Vault.Secrets["folder"] = &pb.Secret{Changed: 8}
	w.wantHas("erp", false)
}

func TestResumeSendsOnlyToDestinationsThatLackTheMessage(t *testing.T) {
	for destination, want := range map[uint64]pb.Fate_State{realFolder: pb.Fate_INTENDED, testFolder: pb.Fate_DELIVERED} {
		w := newPortWorld(t, 5)
		w.deploy(map[string]uint64{"erp": testFolder}, nil)
		w.deliver("erp")
		w.deploy(map[string]uint64{"erp": realFolder}, nil)
		w.suspendFor("erp")
		w.deploy(map[string]uint64{"erp": destination}, nil)
		w.resume()
		if got := w.fate().GetState(); got != want {
			t.Fatalf("resumed with destination %d: got %v, want %v", destination, got, want)
		}
		w.deliver("erp")
		w.wantHas("erp", true)
		w.deploy(map[string]uint64{"erp": testFolder}, nil)
		w.wantHas("erp", true)
	}
}

func TestResumeFollowsRenamedPort(t *testing.T) {
	w := newPortWorld(t, 5)
	w.deploy(map[string]uint64{"erp": realFolder}, nil)
	staged := &pb.Progress{Port: "erp", State: pb.Progress_STAGED, Receipt: "r", Serial: 1}
	w.change(intended("a", "id", "erp"), &pb.FateChange{Change: &pb.FateChange_Progress{Progress: staged}}, suspended("a", "gave up"))
	w.deploy(map[string]uint64{"sap": realFolder, "other": testFolder}, nil)
	w.resume()
	if f := w.fate(); !slices.Equal(f.Pending, []string{"sap"}) || f.ProgressAt("sap").GetReceipt() != "r" || f.ProgressAt("erp") != nil {
		t.Errorf("got pending %v with %v, want the staged message at sap", f.Pending, f.GetProgress())
	}
}

func TestUpgradeKeepsDeliveryDestinations(t *testing.T) {
	w := newPortWorld(t, 4)
	w.deploy(map[string]uint64{"erp": testFolder}, nil)
	w.change(intended("a", "id", "erp"), &pb.FateChange{Change: &pb.FateChange_Delivered{Delivered: &pb.Delivered{Ports: []string{"erp"}, Destination: 5}}})
	if len(w.m.s.Ports) > 0 || len(w.fate().GetDeliveries()) > 0 {
		t.Fatalf("version 4 stores what its replicas do not: %v, %v", w.m.s.Ports, w.fate().GetDeliveries())
	}
	do(t, w.m, upgrade(5))
	w.wantHas("erp", true)
	w.deploy(map[string]uint64{"erp": realFolder, "renamed": testFolder}, map[string]uint64{"erp": testFolder})
	w.wantHas("erp", false)
	w.wantHas("renamed", true)
}

func TestRemovedPortsArePrunedUnlessReferenced(t *testing.T) {
	w := newPortWorld(t, 5)
	many := map[string]uint64{"erp": testFolder}
	for i := range maxRemovedPorts {
		many[fmt.Sprint("port", i)] = uint64(100 + i)
	}
	w.deploy(many, nil)
	w.deliver("erp")
	for range retainedDeployments {
		w.deploy(map[string]uint64{"renamed": testFolder}, nil)
	}
	if got := sortedKeys(w.m.s.Ports); !slices.Equal(got, []string{"erp", "renamed"}) {
		t.Errorf("got %d ports, want erp and renamed", len(got))
	}
	w.wantHas("renamed", true)
}

func TestResumeToNamedPortUsesNewDestination(t *testing.T) {
	w := newPortWorld(t, 5)
	w.deploy(map[string]uint64{"erp": testFolder, "slow": 9}, nil)
	w.change(intended("a", "id", "erp", "slow"), deliveredTo("a", "erp"), suspended("a", "gave up"))
	w.deploy(map[string]uint64{"erp": realFolder, "slow": 9}, nil)
	c := orderOf(pb.OrderItems_RESUME, "a", "id", "erp")
	c.GetOrderItems().Items[0].Location = "orders"
	do(t, w.m, c)
	if got := w.fate().GetPending(); !slices.Equal(got, []string{"erp"}) {
		t.Errorf("got pending %v, want erp", got)
	}
}
