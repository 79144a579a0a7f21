package inheritance

import (
	"net"
	"reflect"
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/overlap"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// match says whether two locations with the same source identity and folder get the same items.
type match int

const (
	different match = iota
	unclear
	same
)

// compare applies what the adapter declares about its locations. was is nil if the earlier
// endpoint is no longer known.
func compare(adapter handler.Binary, is, was overlap.Endpoint, folder string) match {
	overlaps := true
	if was != nil && adapter.Receive != nil {
		rules := overlap.Of(adapter.Receive.Schema)
		rules.Filters = slices.DeleteFunc(rules.Filters, func(name string) bool { return reflect.DeepEqual(is[name], was[name]) })
		if rules.Intersect(is, was) {
			return same
		}
		rules.Filters = nil
		rules.Equal = nil
		overlaps = rules.Intersect(is, was)
	}
	// Within a folder, filters select from the same items. Without one, as in a database, they name the items.
	if overlaps && folder != "" {
		return unclear
	}
	return different
}

// sameAddress reports whether two listeners get the requests of the same senders.
func sameAddress(adapter handler.Binary, a, b overlap.Endpoint) bool {
	property := adapter.Receive.Roles().ListenAddress()
	x, _ := a[property].(string)
	y, _ := b[property].(string)
	hostX, portX, errX := net.SplitHostPort(x)
	hostY, portY, errY := net.SplitHostPort(y)
	if errX != nil || errY != nil {
		return x != "" && x == y
	}
	isAny := func(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
	return portX == portY && (hostX == hostY || isAny(hostX) || isAny(hostY))
}
