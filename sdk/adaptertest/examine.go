package adaptertest

import (
	"encoding/json"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/internal/inproc"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// examineMaxItems is the number of item names that Examine requests.
const examineMaxItems = 3

// Examine inspects an endpoint with these properties, like `fairlead validate --live --items 3`,
// and returns the findings; see [sdk.Examiner].
func Examine(t testing.TB, a sdk.Adapter, receive bool, properties any) *adapterpb.Examination {
	t.Helper()
	return examine(t, a, &adapterpb.ExamineRequest{Endpoint: &adapterpb.Endpoint{Receive: receive}}, properties)
}

// ExamineWriting is like Examine, for a send port with `--write-test`.
func ExamineWriting(t testing.TB, a sdk.Adapter, properties any) *adapterpb.Examination {
	t.Helper()
	return examine(t, a, &adapterpb.ExamineRequest{Endpoint: &adapterpb.Endpoint{}, WriteTest: true}, properties)
}

func examine(t testing.TB, a sdk.Adapter, r *adapterpb.ExamineRequest, properties any) *adapterpb.Examination {
	t.Helper()
	data, err := json.Marshal(properties)
	if err != nil {
		t.Fatalf("properties: %v", err)
	}
	srv, err := inproc.NewServer(a, inproc.Options{Exit: func(int) {}, Log: testLogger(t)})
	if err != nil {
		t.Fatalf("invalid adapter declaration: %v", err)
	}
	r.Endpoint.Name = "examined"
	r.Endpoint.Properties = data
	r.Endpoint.MaxInFlight = 1
	r.Most = examineMaxItems
	found, err := srv.Examine(t.Context(), r)
	if err != nil {
		t.Fatalf("examine: %v", err)
	}
	return found
}
