package config

import (
	"net"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/internal/propertyrole"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// listener is an enabled receive location that listens on a port; see sdk.Listens.
type listener struct {
	name, host, adapter string
	// ip is empty for all addresses, and path for an adapter without paths.
	ip, port, path string
	tls            bool
	roles          propertyrole.Roles
}

// listeners reports locations that cannot listen at the same time. Addresses with references are
// checked when the location opens.
func (c *deploymentCheck) listeners() {
	byPort := map[string][]listener{}
	for _, name := range c.inFileOrder("receive_locations") {
		l, ok := c.listener(name)
		if !ok {
			continue
		}
		if !slices.ContainsFunc(byPort[l.port], func(other listener) bool { return c.reportClash(l, other) }) {
			byPort[l.port] = append(byPort[l.port], l)
		}
	}
}

// listener returns a location if it is a listener.
func (c *deploymentCheck) listener(name string) (l listener, ok bool) {
	l = listener{name: name, host: c.text("receive_locations", name, "host"), adapter: c.text("receive_locations", name, "adapter")}
	endpoint, _ := c.section("receive_locations", name)["endpoint"].(map[string]any)
	if !c.flag("receive_locations", name, "enabled", true) || c.isSuspect(keyPath{"receive_locations", name, "endpoint"}) {
		return l, false
	}
	s := c.schemas[l.adapter+" receive"] // compiled by the endpoint check
	if s == nil || s.raw[protocol.ListensKeyword] != true {
		return l, false
	}
	l.roles = propertyrole.Of(s.raw)
	if l.ip, l.port = listenAddress(l.roles, endpoint); l.port == "" {
		return l, false
	}
	if l.path, _ = endpoint[l.roles.ListenPath()].(string); l.path == "" {
		l.path, _ = subschema(s.raw, l.roles.ListenPath())["default"].(string)
	}
	tls := endpoint[l.roles.ListenTLS()]
	l.tls = tls != nil && tls != "none"
	return l, true
}

// listenAddress returns an endpoint's listen address. ip is empty for all addresses, and port is
// empty if the address is missing or has references.
func listenAddress(roles propertyrole.Roles, endpoint map[string]any) (ip, port string) {
	address, _ := endpoint[roles.ListenAddress()].(string)
	ip, port, err := net.SplitHostPort(address)
	if err != nil || strings.Contains(address, "${") {
		return "", ""
	}
	if parsed := net.ParseIP(ip); parsed.IsUnspecified() {
		ip = ""
	} else if parsed != nil {
		ip = parsed.String()
	}
	return ip, port
}

// reportClash reports why two locations with the same port cannot both listen, unless they can.
func (c *deploymentCheck) reportClash(l, other listener) bool {
	at, where := keyPath{"receive_locations", l.name, "endpoint", l.roles.ListenAddress()}, c.formatPosition(keyPath{"receive_locations", other.name})
	switch {
	case l.ip != other.ip && l.ip != "" && other.ip != "", l.host != other.host && c.neverMeet(l.host, other.host):
		return false
	case l.host != other.host:
		c.errorf(at, "put both locations on one host, or use another port", "port %s is also used by %s on host %s, and both hosts can run on the same node", l.port, where, other.host)
	case l.adapter != other.adapter || l.path == "":
		c.errorf(at, "use another port", "port %s is also used by %s", l.port, where)
	case l.ip != other.ip:
		c.errorf(at, "use the same address in both, or another port", "port %s is also used by %s, and one of the two listens on all addresses", l.port, where)
	case l.path == other.path:
		c.errorf(at, "use another path or port", "path %s on this address is already served by %s", quoted(l.path), where)
	case l.tls != other.tls:
		c.errorf(at, "set "+l.roles.ListenTLS()+" on both, or use another port", "the address is shared with %s, but only one of the two uses TLS", where)
	default:
		return false
	}
	return true
}

// neverMeet reports whether two hosts have no possible owner in common.
func (c *deploymentCheck) neverMeet(a, b string) bool {
	_, some := commonOwners(c.list("hosts", a, "possible_owners"), c.list("hosts", b, "possible_owners"))
	return !some
}
