package inheritance

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

var binaries = adapters.Of(
	handler.Binary{Name: "http", Receive: &handler.Side{Schema: []byte(`{"x-fairlead-listens": true, "properties": {"listen": {}}}`)}},
	handler.Binary{Name: "ftp", Receive: &handler.Side{Schema: []byte(`{"properties": {"user": {}, "directory": {}, "pattern": {}}}`)}},
	handler.Binary{Name: "sql", Receive: &handler.Side{Schema: []byte(`{"x-fairlead-reads": {"filters": ["query"]}, "properties": {"user": {}}}`)}},
)

// cluster applies deployments to a real state machine.
type cluster struct {
	*testing.T
	machine  *ledger.Machine
	binaries *adapters.Binaries
	decide   func(*Records, Request) Decision
}

func newCluster(t *testing.T) cluster {
	m := ledger.NewMachine()
	m.State().Version = ledger.MachineVersion
	return cluster{t, m, binaries, Decide}
}

func (c cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// deploy deploys locations of the form "NAME: ADAPTER SETTINGS", as a team or as an admin.
func (c cluster) deploy(application string, admin bool, locations ...string) Decision {
	c.Helper()
	source := "application: " + application + "\nsend_ports: {out: {adapter: ftp, endpoint: {}}}\nreceive_locations: {"
	for _, l := range locations {
		words := strings.SplitN(l, " ", 3)
		source += fmt.Sprintf("%s {adapter: %s, to: [out], endpoint: %s},", words[0], words[1], words[2])
	}
	written, err := config.ParseDeployment("app.yaml", []byte(source+"}"), config.Facts{})
	c.must(err)
	d, s := written.Qualified(), c.machine.State()
	command := &pb.Deploy{Version: uint64(len(s.Deployments) + 1), Application: d.Application, Locations: d.LocationGroups(), Renamed: map[string]string{}}
	command.Parsed, err = written.Encode()
	c.must(err)
	command.Sources, err = c.binaries.Sources(d)
	c.must(err)
	for name, l := range d.ReceiveLocations {
		if l.Was != "" {
			command.Renamed[name] = l.Was
		}
	}
	decision := c.decide(RecordsOf(s), Request{
		Deployment: d, Command: command, Adapter: c.binaries.Lookup, MayDeploy: func(name string) bool { return admin || name == application },
	})
	if len(decision.Refusals) == 0 {
		c.must(c.machine.Apply(s.Index+1, &pb.Command{Kind: &pb.Command_Deploy{Deploy: command}}))
		clear(s.Holders) // no owner is running the removed locations
	}
	return decision
}

// receive gives a location an undelivered message.
func (c cluster) receive(location, id string) {
	s := c.machine.State()
	s.Locations[ledger.RecordOf(s, location)] = &pb.Location{Fates: map[string]*pb.Fate{"key": {MessageId: id, State: pb.Fate_SUSPENDED}}}
}

func (c cluster) want(location, id string) {
	c.Helper()
	s := c.machine.State()
	key := ledger.RecordOf(s, location)
	if _, removed := ledger.LocationOf(s, key); removed || s.Records[key] == nil {
		c.Fatalf("%s is not deployed", location)
	}
	if got := s.Locations[key].GetFates()["key"].GetMessageId(); got != id {
		c.Errorf("%s has message %q, want %q", location, got, id)
	}
}

func TestRecordsPassBetweenApplications(t *testing.T) {
	const (
		admin, team = true, false
		listener    = `http {listen: ":8001"}`
		files       = `ftp {user: a, directory: /in, pattern: "*.csv", min_age: 1m}`
		rows        = `sql {user: a, query: salaries}`
	)
	for _, test := range []struct {
		name, old, next string
		admin           bool
		want            string
	}{
		{"a listener on another port", listener, `http {listen: ":8002"}`, team, "stays"},
		{"an admin's listener on another port", listener, `http {listen: ":8002"}`, admin, "stays"},
		{"a listener on a reassigned port", listener, listener, team, "stays"},
		{"an admin's listener on a reassigned port", listener, listener, admin, "stays"},
		{"a declared move", listener, `http {listen: ":8002"}, was: hr.old`, admin, "moves"},
		{"a declared move without the right", listener, listener + ", was: hr.old", team, "refused"},
		{"a listener with the same source", listener, `http {listen: ":8002"}, source: "http://"`, admin, "stays"},
		{"a declared source without the right", rows, `sql {user: b}, source: "sql://a"`, team, "refused"},
		{"a moved folder", files, files, admin, "moves"},
		{"a moved folder with another password", files, strings.Replace(files, "}", ", password: x}", 1), admin, "moves"},
		{"a moved folder without the right", files, files, team, "refused"},
		{"a moved folder as a new source", files, files + ", source: new", team, "stays"},
		{"other files in the folder", files, `ftp {user: a, directory: /in, pattern: "*.xml"}`, admin, "stays"},
		{"another filter in the folder", files, `ftp {user: a, directory: /in, regexp: x}`, admin, "refused"},
		{"another filter, declared", files, `ftp {user: a, directory: /in, regexp: x}, was: hr.old`, admin, "moves"},
		{"another query", rows, `sql {user: a, query: invoices}`, admin, "stays"},
		{"a moved query", rows, `sql {user: a, query: salaries, timeout: 1m}`, admin, "moves"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(t)
			c.deploy("hr", team, "old: "+test.old)
			c.receive("hr.old", "salary")
			c.deploy("hr", team)
			decision := c.deploy("billing", test.admin, "in: "+test.next)
			if refused := len(decision.Refusals) > 0; refused != (test.want == "refused") {
				t.Fatalf("got %+v, want the outcome %q", decision, test.want)
			}
			switch test.want {
			case "moves":
				c.want("billing.in", "salary")
				return
			case "stays":
				c.want("billing.in", "")
			}
			c.deploy("hr", team, "old: "+test.old)
			c.want("hr.old", "salary")
		})
	}
}

func TestListenerMovesWithItsNameAndAddress(t *testing.T) {
	for listen, want := range map[string]string{":8001": "salary", "0.0.0.0:8001": "salary", ":8002": ""} {
		c := newCluster(t)
		c.deploy("hr", false, `in: http {listen: ":8001"}`)
		c.receive("hr.in", "salary")
		c.deploy("hr", false)
		c.deploy("billing", true, `in: http {listen: "`+listen+`"}`)
		c.want("billing.in", want)
	}
}

func TestScopedRecordFollowsItsLocation(t *testing.T) {
	const payroll, invoices, edited = `http {listen: ":1"}`, `http {listen: ":2"}`, `http {listen: ":2", auth: none}`
	c := newCluster(t)
	c.deploy("default", true, "payroll: "+payroll)
	c.receive("payroll", "salary")
	c.deploy("default", true)
	c.deploy("billing", false, "in: "+invoices)
	c.receive("billing.in", "invoice")

	c.deploy("billing", false, "renamed: "+edited, `added: http {listen: ":3"}, source: other`)
	c.want("billing.renamed", "invoice")
	c.deploy("billing", false)
	c.deploy("billing", false, "in: "+invoices)
	c.want("billing.in", "invoice")

	c.deploy("billing", false)
	c.deploy("sales", true, "in: "+edited)
	c.want("sales.in", "invoice")

	// After the move, a team's rollback gets none of the new owner's messages.
	c.deploy("sales", true)
	c.deploy("billing", false, "in: "+edited)
	c.want("billing.in", "")

	c.deploy("shop", true, `in: http {listen: ":4"}, was: default.payroll`)
	c.want("shop.in", "salary")
}

func TestMoveIsPreferredToAnUnrelatedOwnRecord(t *testing.T) {
	c := newCluster(t)
	c.deploy("hr", false, `in: http {listen: ":1"}`)
	c.deploy("billing", false, `retired: http {listen: ":2"}`)
	c.receive("hr.in", "salary")
	c.deploy("hr", false)
	c.deploy("billing", true, `in: http {listen: ":1"}`)
	c.want("billing.in", "salary")
}

func TestTeamMayReadAFolderWithoutKnownItems(t *testing.T) {
	const in = "in: ftp {user: a, directory: /in}"
	c := newCluster(t)
	c.deploy("hr", false, in)
	c.deploy("hr", false)
	c.deploy("billing", false, in)
	c.want("billing.in", "")
	if s := c.machine.State(); len(s.Records[ledger.RecordOf(s, "billing.in")].Names) > 0 {
		t.Error("billing has the history of hr's location")
	}
}

func TestOnlyItemsOfOneFolderAreLookedUpInAnotherApplication(t *testing.T) {
	for endpoint, want := range map[string]int{"sql {user: a, query: %s}": 0, "ftp {user: a, directory: /in, pattern: %s}": 1} {
		c := newCluster(t)
		c.deploy("hr", false, "in: "+fmt.Sprintf(endpoint, "a"))
		c.receive("hr.in", "salary")
		c.deploy("hr", false, "in: "+fmt.Sprintf(endpoint, "b"))
		c.deploy("billing", false, "in: "+fmt.Sprintf(endpoint, "c"))
		if got, _ := ledger.PredecessorsOf(c.machine.State(), "billing.in"); len(got) != want {
			t.Errorf("%s: predecessors = %v, want %d", endpoint, got, want)
		}
	}
}

func TestResolvedReferenceInheritsNothingFromAnotherApplication(t *testing.T) {
	const referenced = `in: ftp {user: "${env:USER}", directory: /in}`
	c := newCluster(t)
	c.deploy("hr", false, "in: ftp {user: a, directory: /in}")
	c.receive("hr.in", "salary")
	c.deploy("hr", false)
	c.deploy("billing", true, referenced)
	s := c.machine.State()
	if _, err := Resolved(s, "billing.in", "ftp://a", false); !errors.Is(err, ErrOtherApplication) {
		t.Errorf("got %v, want the location held", err)
	}

	first, err := Resolved(s, "billing.in", "ftp://a", true)
	c.must(err)
	if key := ledger.RecordResolvingTo(s, "billing.in", first); key != "" {
		t.Errorf("a listener inherits %s", key)
	}
	s.Records["billing.in"].Resolved = first
	if next, err := Resolved(s, "billing.in", "ftp://a", true); err != nil || !slices.Equal(next, first) {
		t.Errorf("the next owner confirms another hash: %v", err)
	}

	c.deploy("billing", true, referenced+`, source: "ftp://a"`)
	c.want("billing.in", "salary")
}
