package sdk_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// unannounced hides its requests from the session, as a listener that never calls Begin does.
type unannounced struct{ sdk.PushedSource }

func (u unannounced) Run(ctx context.Context, deliver sdk.Deliver) error {
	detached, cancel := context.WithCancel(context.Background())
	defer context.AfterFunc(ctx, cancel)()
	return u.PushedSource.Run(detached, deliver)
}

func TestListenerChecksFindDefects(t *testing.T) {
	t.Parallel()
	careless := uploadAdapter
	careless.Receive = sdk.Pushed(func(ctx context.Context, p uploadProperties, env sdk.Env) (sdk.PushedSource, error) {
		if source, err := openUploads(ctx, p, env); err == nil {
			return unannounced{source}, nil
		}
		return &uploads{stop: func() {}}, nil
	}, sdk.Listens())
	want := map[string]string{"finishes requests that have begun": "did not wait", "opens once its address is free": "address is in use"}
	for _, check := range adaptertest.ListenerChecks(adaptertest.ListenerCase{Adapter: careless, New: newUploadFixture}) {
		if want[check.Name] == "" {
			continue
		}
		if got := fmt.Sprint(check.Try(t.Context()).Problems); !strings.Contains(got, want[check.Name]) {
			t.Errorf("%s: got %s, want %q", check.Name, got, want[check.Name])
		}
		delete(want, check.Name)
	}
	if len(want) > 0 {
		t.Errorf("missing checks: %v", want)
	}
}
