package config

import (
	"net/netip"
	"regexp"
	"slices"
	"strconv"

	"github.com/invopop/jsonschema"
)

// maxAddresses is the maximum number of floating addresses of one host.
const maxAddresses = 16

// Addresses lists floating addresses. In a file, a single address needs no list.
type Addresses []Address

// Address is a floating IP address. In a file, an address without an interface can be a string.
type Address struct {
	IP string `json:"ip"`
	// Interface is empty for the interface whose subnet contains the address.
	Interface string `json:"interface,omitempty"`
}

// JSONSchema describes the forms that a file may use.
func (Addresses) JSONSchema() *jsonschema.Schema {
	keys := jsonschema.NewProperties()
	keys.Set("ip", &jsonschema.Schema{Type: "string", Description: "IPv4 or IPv6 address, without a prefix length."})
	keys.Set("interface", &jsonschema.Schema{
		Type: "string", Description: "Network interface, with the same name on every possible owner. Default: the one whose subnet contains the address.",
	})
	address := &jsonschema.Schema{
		Extras:     map[string]any{"type": []string{"string", "object"}},
		Properties: keys, Required: []string{"ip"}, AdditionalProperties: jsonschema.FalseSchema,
	}
	return &jsonschema.Schema{Extras: map[string]any{"type": []string{"array", "string"}}, Items: address, MaxItems: new(uint64(maxAddresses))}
}

// interfaceName matches the names that Linux allows.
var interfaceName = regexp.MustCompile(`^[^/:\s]{1,15}$`)

// writtenAddress is an address with its place in the file.
type writtenAddress struct {
	Address
	group string
	at    keyPath
}

// addresses checks the floating addresses of all hosts.
func (c *deploymentCheck) addresses() {
	seen := map[netip.Addr]writtenAddress{}
	for _, host := range c.names("hosts") {
		p := keyPath{"hosts", host, "address"}
		items, _ := c.section("hosts", host)["address"].([]any)
		if len(items) > 0 && !c.flag("hosts", host, "clustered", false) && !c.isSuspect(keyPath{"hosts", host, "clustered"}) {
			c.errorf(p, "set clustered: true, or put a load balancer in front of the nodes", "host %s runs on every node, but only one node can have an address", host)
			continue
		}
		if len(items) > 0 {
			c.addressOwners(p, host)
		}
		for i, item := range items {
			a := writtenAddress{addressOf(item), c.groupOf(host), p.with(strconv.Itoa(i))}
			if ip, ok := c.address(a); ok {
				c.sameAddress(a, seen[ip])
				seen[ip] = a
			}
		}
	}
}

// addressOwners rejects addresses that none of the host's possible owners can have, because the host
// would stop.
func (c *deploymentCheck) addressOwners(p keyPath, host string) {
	possible, example := c.list("hosts", host, "possible_owners"), ""
	for _, node := range sortedKeys(c.facts.AddressRefusals) {
		if len(possible) > 0 && !slices.Contains(possible, node) {
			continue
		}
		if c.facts.AddressRefusals[node] == "" {
			return
		}
		example = node + " " + c.facts.AddressRefusals[node]
	}
	if example != "" {
		c.errorf(p, "prepare the nodes as in docs/how-to/reach-the-owner.md, or use a load balancer", "no node can own host %s: %s", host, example)
	}
}

func addressOf(item any) (a Address) {
	if keys, ok := item.(map[string]any); ok {
		item = keys["ip"]
		a.Interface, _ = keys["interface"].(string)
	}
	a.IP, _ = item.(string)
	return a
}

// address checks one address by itself.
func (c *deploymentCheck) address(a writtenAddress) (ip netip.Addr, ok bool) {
	ip, err := netip.ParseAddr(a.IP)
	prefix, prefixErr := netip.ParsePrefix(a.IP)
	switch {
	case c.isSuspect(a.at) || c.isSuspect(a.at.with("ip")):
	case prefixErr == nil:
		c.errorf(a.at, "write "+prefix.Addr().String(), "%s has a prefix length, but the subnet comes from the interface", quoted(a.IP))
	case err != nil:
		c.errorf(a.at, "write an address such as 192.0.2.50 or 2001:db8::50", "%s is not an IP address", quoted(a.IP))
	case ip.Zone() != "" || ip.Is4In6():
		c.errorf(a.at, "write "+ip.WithZone("").Unmap().String(), "%s is not a plain IP address", quoted(a.IP))
	case !ip.IsGlobalUnicast():
		c.errorf(a.at, "choose an unused address in the nodes' subnet", "%s is a loopback, link-local, multicast or unspecified address", ip)
	case c.facts.NodeAddresses[ip] != "":
		c.errorf(a.at, "choose an unused address in the nodes' subnet", "%s is the address of node %s", ip, c.facts.NodeAddresses[ip])
	case a.Interface != "" && !interfaceName.MatchString(a.Interface):
		c.errorf(a.at.with("interface"), "use a name that `ip link` lists", "%s is not a valid interface name", quoted(a.Interface))
	default:
		return ip, true
	}
	return ip, false
}

// sameAddress checks an address against its previous occurrence, if there is one.
func (c *deploymentCheck) sameAddress(a, previous writtenAddress) {
	switch {
	case previous.at == nil:
	case previous.at[1] == a.at[1]:
		c.errorf(a.at, "remove one of them", "address %s is listed twice", a.IP)
	case previous.group != a.group:
		c.errorf(a.at, "choose another address, or put both hosts in one group",
			"address %s already belongs to group %s, at %s", a.IP, previous.group, c.formatPosition(previous.at))
	case previous.Interface != a.Interface:
		c.errorf(a.at, "list the address on one host only; it applies to the whole group",
			"address %s has a different interface at %s", a.IP, c.formatPosition(previous.at))
	}
}

// wrapAddress turns a host's single address into a list.
func wrapAddress(t *tree) *tree {
	if t.kind == listKind || t.kind == scalarKind && t.value == nil {
		return t
	}
	return &tree{kind: listKind, key: t.key, at: t.at, items: []*tree{t}}
}

// canonicalAddresses rewrites a host's valid addresses to the stored form.
func canonicalAddresses(host map[string]any) {
	items, _ := host["address"].([]any)
	for i, item := range items {
		a := addressOf(item)
		if ip, err := netip.ParseAddr(a.IP); err == nil {
			items[i] = map[string]any{"ip": ip.String(), "interface": a.Interface}
		}
	}
}

// addAddresses adds a host's addresses to its group.
func (g *Group) addAddresses(addresses Addresses) {
	for _, a := range addresses {
		if !slices.Contains(g.Addresses, a) {
			g.Addresses = append(g.Addresses, a)
		}
	}
}
