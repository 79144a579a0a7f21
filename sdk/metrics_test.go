package sdk

import (
	"context"
	"fmt"
	"maps"
	"math"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// metrics pings the session and returns the values in its Pong.
func (r *runtimeSide) metrics() map[string]float64 {
	r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Ping{Ping: &adapterpb.Ping{}}})
	synctest.Wait()
	pongs := all(r, (*adapterpb.FromAdapter).GetPong)
	values := map[string]float64{}
	for _, m := range pongs[len(pongs)-1].GetMetrics() {
		values[m.GetEndpoint()+"/"+m.GetName()] = m.GetValue()
	}
	return values
}

func TestPongCarriesTheValidMetricsOfOpenEndpoints(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var env Env
		env.AddCounter("logins", 1) // as in an author's unit test
		r := newSide(t, Adapter{Send: Sends(func(_ context.Context, _ struct{}, e Env) (Sink, error) {
			env = e
			return &fakeSink{}, nil
		})}, 1, "out")
		for _, n := range []float64{2, 3, -1, math.NaN(), math.Inf(1)} {
			env.AddCounter("logins", n)
			env.SetGauge("balance", n)
			env.SetGauge("\xff", n)
		}
		want := map[string]float64{"out/logins": 5, "out/balance": -1}
		if got := r.metrics(); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}

		for i := range protocol.MaxEndpointMetrics {
			env.AddCounter(fmt.Sprint("order_", i), 1)
		}
		env.AddCounter("logins", 1)
		if got := r.metrics(); len(got) != protocol.MaxEndpointMetrics || got["out/logins"] != 6 {
			t.Errorf("got %v, want %d metrics and 6 logins", got, protocol.MaxEndpointMetrics)
		}

		r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Close{Close: &adapterpb.Close{Endpoint: "out"}}})
		if got := r.metrics(); len(got) > 0 {
			t.Errorf("a closed endpoint has %v", got)
		}
		r.end()
	})
}
