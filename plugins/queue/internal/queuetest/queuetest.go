// Package queuetest provides in-process brokers, endpoints and checks for the tests of the queue
// adapter and its drivers. It imports the drivers, so a driver uses it from an external test
// package, such as kafka_test.
package queuetest

import (
	"encoding/json"
	"log/slog"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/adapter"
	"github.com/fairlead-io/fairlead/sdk"
)

// WaitTimeout limits every wait for a condition.
const WaitTimeout = 20 * time.Second

// QuietEnv is an endpoint environment that discards logs.
var QuietEnv = sdk.Env{Endpoint: "test", Log: slog.New(slog.DiscardHandler)}

// Adapter returns the queue adapter, for use with package adaptertest.
func Adapter() sdk.Adapter { return adapter.New(product.Version) }

// OpenSink opens a send port. The caller must close it.
func OpenSink(t testing.TB, properties map[string]any) sdk.Sink {
	t.Helper()
	return OpenSinkAs(t, QuietEnv, properties)
}

// OpenSinkAs is like OpenSink, with the given environment.
func OpenSinkAs(t testing.TB, env sdk.Env, properties map[string]any) sdk.Sink {
	t.Helper()
	s, err := adapter.OpenSink(t.Context(), encode(t, properties), env)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// OpenSource opens a receive location. The caller must close it.
func OpenSource(t testing.TB, properties map[string]any) sdk.PushedSource {
	t.Helper()
	return OpenSourceAs(t, QuietEnv, properties)
}

// OpenSourceAs is like OpenSource, with the given environment.
func OpenSourceAs(t testing.TB, env sdk.Env, properties map[string]any) sdk.PushedSource {
	t.Helper()
	s, err := adapter.OpenSource(t.Context(), encode(t, properties), env)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func encode(t testing.TB, properties map[string]any) []byte {
	t.Helper()
	data, err := json.Marshal(properties)
	if err != nil {
		t.Fatal(err)
	}
	return data
}
