package adapters

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	declaringSender = `{"properties":{"directory":{"x-fairlead-destination":"path"},"password":{"writeOnly":true},"connections":{"default":2}}}`
	releasedSender  = `{"properties":{"directory":{},"password":{"writeOnly":true},"connections":{"default":2}}}`
)

func destinationsWith(t *testing.T, schema, port, directory string) map[string]*pb.Destination {
	t.Helper()
	b := Of(handler.Binary{Name: "disk", Send: &handler.Side{Schema: []byte(schema)}})
	all, err := b.Destinations(t.Context(), &config.Deployment{SendPorts: map[string]config.SendPort{
		port: {Adapter: "disk", Endpoint: map[string]any{"directory": directory, "password": "${secret:password}"}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestDestinationsFollowReferences(t *testing.T) {
	of := func(directory string) *pb.Destination {
		return destinationsWith(t, declaringSender, "erp", directory)["erp"]
	}
	if got := of("${secret:folder}/in").GetSecrets(); !slices.Equal(got, []string{"folder"}) {
		t.Errorf("secrets of the destination: got %v, want only folder", got)
	}
	t.Setenv("FAIRLEAD_TEST_OUT", "/test")
	if got, want := of("${env:FAIRLEAD_TEST_OUT}").GetResolved(), of("/test").GetWritten(); got != want {
		t.Errorf("a variable and its value are different destinations: %x, %x", got, want)
	}
	known := map[string]*pb.Port{"erp": {Latest: of("${env:FAIRLEAD_TEST_OUT}")}}
	for value, same := range map[string]bool{"/test": true, "/real": false, "": true} { // "" means unset on this node
		t.Setenv("FAIRLEAD_TEST_OUT", value)
		next := destinationsWith(t, declaringSender, "erp", "${env:FAIRLEAD_TEST_OUT}")
		KeepDestinations(next, destinationsWith(t, declaringSender, "erp", "${env:FAIRLEAD_TEST_OUT}"), known)
		if proto.Equal(next["erp"], known["erp"].Latest) != same {
			t.Errorf("variable is %q: got %v after %v, want same: %t", value, next["erp"], known["erp"].Latest, same)
		}
	}
}

func TestAdapterUpgradeKeepsDestinations(t *testing.T) {
	known := map[string]*pb.Port{"erp": {Latest: destinationsWith(t, releasedSender, "erp", "/out")["erp"]}}
	for directory, same := range map[string]bool{"/out": true, "/other": false} {
		next := destinationsWith(t, declaringSender, "renamed", directory)
		KeepDestinations(next, destinationsWith(t, declaringSender, "erp", "/out"), known)
		if proto.Equal(next["renamed"], known["erp"].Latest) != same {
			t.Errorf("%s: got %v after %v, want same: %t", directory, next["renamed"], known["erp"].Latest, same)
		}
	}
}
