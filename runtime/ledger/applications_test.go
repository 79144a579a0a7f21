package ledger

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// deployApplication deploys a group, a port and a location that reads a folder. Without a folder,
// it removes the application.
func deployApplication(t *testing.T, m *Machine, name, folder string) {
	t.Helper()
	d := &pb.Deploy{Version: m.version() + 1, Application: name, Removed: folder == ""}
	if in, group := name+".in", name+".main"; folder != "" {
		d.Groups, d.Locations = []string{group}, map[string]string{in: group}
		d.Sources = map[string]*pb.Source{in: {Identity: "ftp://a", Folder: folder, ItemKeys: "retake: never"}}
		d.PreviousItemKeys = map[string]string{in: "retake: never"}
		d.Destinations = map[string]*pb.Destination{name + ".out": {Written: 1}}
		d.Expected = map[string]*pb.Expectations{in: {Texts: []string{"daily"}}}
	}
	do(t, m, &pb.Command{Kind: &pb.Command_Deploy{Deploy: d}})
}

func machineWithApplications() *Machine {
	m := NewMachine()
	m.s.Version = VersionOfApplications
	return m
}

func TestDeploymentLeavesOtherApplicationsAlone(t *testing.T) {
	m := machineWithApplications()
	deployApplication(t, m, "hr", "/in")
	m.s.Groups["hr.main"].FailedUntilMs = 1
	before := proto.CloneOf(m.s)
	for range 30 {
		deployApplication(t, m, "billing", "/in") // the same source and destination
	}
	before.Records["hr.in"].Deployment = m.version()
	port := PortsOf(m.s).DestinationsOf("hr")["hr.out"]
	for what, same := range map[string]bool{
		"record":       proto.Equal(before.Records["hr.in"], m.s.Records["hr.in"]),
		"group":        proto.Equal(before.Groups["hr.main"], m.s.Groups["hr.main"]) && !m.retired("hr.main"),
		"expectations": proto.Equal(before.Expecting["hr.in"], m.s.Expecting["hr.in"]),
		"port":         port.ID != 0 && len(port.SharedWith) == 0 && len(FormerPortNames(m.s, "hr.out")) == 0,
		"history":      len(History(m.s, "hr")) == 1,
		"plan":         !AffectedSince(m.s, "hr", LastEvent(before)),
	} {
		if !same {
			t.Errorf("billing's deployments changed the %s of hr", what)
		}
	}
	if own := History(m.s, "billing"); len(own) != retainedDeployments || len(own[0].Locations) != 1 || !AffectedSince(m.s, "billing", LastEvent(before)) {
		t.Errorf("history of billing: %v", own)
	}
}

func TestRemovedApplicationsAreKeptUpToALimit(t *testing.T) {
	m := machineWithApplications()
	for i := range maxRemovedApplications + 1 {
		name := fmt.Sprint("app", i)
		deployApplication(t, m, name, "/"+name)
		deployApplication(t, m, name, "")
		if want := i < maxRemovedApplications; (m.s.Records["app0.in"] != nil) != want || (Current(m.s, "app0") != nil) != want {
			t.Fatalf("after %d removals: want the first application kept: %t", i+1, want)
		}
	}
	deployApplication(t, m, "heir", "/app1")
	if got := FormerPortNames(m.s, "heir.out"); !slices.Equal(got, []string{"app1.out"}) {
		t.Errorf("the moved port has the former names %v, want app1.out", got)
	}
	if got := RecordOf(m.s, "heir.in"); got != "app1.in" {
		t.Errorf("the moved location has record %s, want app1.in", got)
	}
}

func TestApplicationsNeedTheirLedgerVersion(t *testing.T) {
	m := NewMachine()
	m.s.Version = VersionOfApplications - 1
	if err := m.Apply(1, &pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{Version: 1, Application: "hr"}}}); !errors.Is(err, ErrStale) {
		t.Errorf("got %v, want ErrStale", err)
	}
}
