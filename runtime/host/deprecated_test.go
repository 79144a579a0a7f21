package host

import (
	"reflect"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/exchange"
)

func TestDeprecatedHandlerFieldsBecomeEndpoints(t *testing.T) {
	h := Handler{Locations: []string{"in"}, Ports: []Port{{Name: "out", Limits: exchange.PortLimits{MaxInFlight: 3, Rate: 5}}}}
	want := []Endpoint{{Name: "in", Receive: true}, {Name: "out", MaxInFlight: 3, Rate: 5}}
	if got := h.withDeprecated().Endpoints; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
