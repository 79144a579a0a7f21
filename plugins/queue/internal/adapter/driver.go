package adapter

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// driver implements the adapter for one kind of broker.
type driver interface {
	// checkReceive and checkSend validate all properties except the broker addresses.
	checkReceive(p *receiveProperties) []error
	checkSend(p *sendProperties) []error
	// openSource and openSink return endpoints that connect on first use.
	openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error)
	openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error)
}

// drivers maps the URL schemes of the broker property to drivers.
var drivers = map[string]driver{
	"nats": jetStream{}, "tls": jetStream{},
	"amqp": amqp091Driver, "amqps": amqp091Driver,
	"amqp1": amqp10Driver, "amqps1": amqp10Driver,
	"kafka": kafkaDriver{}, "kafkas": kafkaDriver{},
	protocol.EmbeddedQueue: embedded{},
}

// driverOf returns the driver for the addresses, or nil.
func driverOf(broker string) driver {
	return drivers[schemeOf(broker)]
}

// schemeOf returns the scheme of the first address.
func schemeOf(broker string) string {
	scheme, _, _ := strings.Cut(strings.TrimSpace(broker), "://")
	return scheme
}

// schemeText returns the scheme as written in an address.
func schemeText(scheme string) string {
	if scheme == protocol.EmbeddedQueue {
		return scheme
	}
	return scheme + "://"
}

// schemes lists the supported schemes for an error message.
func schemes() string {
	all := slices.Sorted(maps.Keys(drivers))
	for i := range all {
		all[i] = schemeText(all[i])
	}
	last := len(all) - 1
	return strings.Join(all[:last], ", ") + " and " + all[last]
}

func openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error) {
	return driverOf(p.Broker).openSource(ctx, p, env)
}

func openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	return driverOf(p.Broker).openSink(ctx, p, env)
}
