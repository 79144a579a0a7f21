package config

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func parseHosts(hosts string) (*Deployment, error) {
	facts := Facts{NodeAddresses: map[netip.Addr]string{netip.MustParseAddr("192.0.2.11"): "edi1"}}
	facts.AddressRefusals = map[string]string{"edi1": "", "edi2": "runs windows"}
	return ParseDeployment("d.yaml", []byte("hosts: {"+hosts+"}"), facts)
}

func TestGroupHasTheAddressesOfItsHosts(t *testing.T) {
	d, err := parseHosts(`a: {clustered: true, address: 192.0.2.50},
  b: {clustered: true, group: a, address: [192.0.2.50, "2001:DB8:0::50"]},
  c: {clustered: true, group: a, address: {ip: 192.0.2.51, interface: eth1}}`)
	if err != nil {
		t.Fatal(err)
	}
	stored, err := d.EncodeForLedger()
	if err == nil {
		d, err = DecodeDeployment(stored)
	}
	if err != nil {
		t.Fatal(err)
	}
	want := []Address{{IP: "192.0.2.50"}, {IP: "2001:db8::50"}, {IP: "192.0.2.51", Interface: "eth1"}}
	if got := d.Groups()[0].Addresses; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestInvalidAddressesAreRejected(t *testing.T) {
	one := func(address string) string { return "a: {clustered: true, address: " + address + "}" }
	for hosts, want := range map[string]string{
		"a: {address: 192.0.2.50}":                 "runs on every node",
		one("192.0.2.50/24"):                       "has a prefix length",
		one("edi.example.com"):                     "is not an IP address",
		one(`"::ffff:192.0.2.50"`):                 "write 192.0.2.50",
		one(`"fd00::1%eth0"`):                      "write fd00::1",
		one("127.0.0.2"):                           "loopback",
		one("192.0.2.50, possible_owners: [edi2]"): "edi2 runs windows",
		one("0.0.0.0"):                             "unspecified",
		one("192.0.2.11"):                          "the address of node edi1",
		one("{ip: 192.0.2.50, interface: a/b}"):    "not a valid interface name",
		one("{interface: eth0}"):                   "ip",
		one("5"):                                   "address",
		one(`["fd00::1", "FD00:0::1"]`):            "listed twice",
		one("192.0.2.50") + ", b: {clustered: true, address: 192.0.2.50}":                                  "already belongs to group a",
		one("192.0.2.50") + ", b: {clustered: true, group: a, address: {ip: 192.0.2.50, interface: eth1}}": "different interface",
	} {
		var got Findings
		_, err := parseHosts(hosts)
		errors.As(err, &got)
		got = slices.DeleteFunc(got, func(f Finding) bool { return strings.Contains(f.String(), "warning") })
		if len(got) != 1 || !strings.Contains(got[0].String(), want) {
			t.Errorf("%s: got %v, want one error with %q", hosts, err, want)
		}
	}
}
