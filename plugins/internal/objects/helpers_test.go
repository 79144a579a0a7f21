package objects_test

import (
	"log/slog"
	"testing"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
	"github.com/fairlead-io/fairlead/sdk"
)

var (
	service   = objects.Service{Name: "mem", ContentETags: true, CreatesBuckets: true}
	env       = sdk.Env{MaxInFlight: 1, Log: slog.New(slog.DiscardHandler)}
	fixedName = ot.Properties{"name": "a.txt"}
)

// withStore runs a test with an empty store, in simulated time.
func withStore(t *testing.T, test func(t *testing.T, s *memStore)) {
	race.Synctest(t, func(t *testing.T) { test(t, newStore()) })
}

type port interface {
	sdk.BatchStager
	sdk.Prober
}

// newPort returns a sink that knows nothing of earlier attempts, as after a failover.
func newPort(t *testing.T, s *memStore, properties ot.Properties) port {
	t.Helper()
	p, err := ot.Decode[objects.Port](ot.With(ot.Properties{"directory": "out"}, properties))
	ot.Check(t, err)
	return service.NewSink(p, s, env).(port)
}

func message(content string) *sdk.Message {
	id := uuid.Must(uuid.NewV7()).String()
	return &sdk.Message{ID: id, Context: map[string]string{"fairlead.id": id}, Parts: []sdk.MessagePart{sdk.InlinePart("", "", []byte(content))}}
}

// wantKind checks how the runtime will treat an error.
func wantKind(t *testing.T, err error, want string) {
	t.Helper()
	got := "retryable" // the only kind after which a message may have arrived
	switch {
	case err == nil:
		got = "success"
	case sdk.IsThrottled(err):
		got = "throttled"
	case sdk.IsDisconnected(err):
		got = "disconnected"
	case sdk.IsPermanent(err):
		got = "permanent"
	case sdk.IsBusy(err):
		got = "busy"
	case sdk.IsGone(err):
		got = "gone"
	}
	if got != want {
		t.Fatalf("got %s (%v), want %s", got, err, want)
	}
}
