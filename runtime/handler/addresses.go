package handler

import (
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Addresses returns the distinct host:port addresses that an endpoint with the given properties
// connects to, ordered by property name. The adapter's schema marks the properties that hold
// addresses. Values that are not addresses, such as unresolved secret references, are skipped.
// The result is nil if the adapter does not use the network or its schema marks no property. If
// the endpoint uses a proxy, only the proxy's address is returned.
func (b Binary) Addresses(receive bool, properties map[string]any) []string {
	schema := b.propertiesOf(receive).withProxyMarked()
	value := schema.valuesOf(properties)
	var found []string
	byProxy := false
	for _, p := range schema {
		text, ok := value(p.name).(string)
		if !p.address || !ok {
			continue
		}
		if p.replacesOthers && text != "" && !byProxy {
			byProxy, found = true, nil
		} else if byProxy {
			continue
		}
		for i, one := range strings.Split(text, ",") {
			if i > 0 && isWebURL(text) && !strings.Contains(one, "://") {
				continue // a comma in the path or the query
			}
			if a := hostPort(strings.TrimSpace(one), p.portBy(value)); a != "" && !slices.Contains(found, a) {
				found = append(found, a)
			}
		}
	}
	return found
}

// withProxyMarked marks the address of package sdk/proxy, whose tag is hidden when its struct is
// embedded. A mark in the schema itself would change the [Binary.Destination] of deployed ports.
func (s schemaProperties) withProxyMarked() schemaProperties {
	if !s.has("proxy", "proxy_user", "proxy_password") {
		return s
	}
	marked := slices.Clone(s)
	for i, p := range marked {
		if p.name == "proxy" && !p.address {
			marked[i].address = true
			marked[i].replacesOthers = true
			marked[i].ports = map[string]string{"": "1080"}
		}
	}
	return marked
}

func isWebURL(text string) bool {
	scheme, _, _ := strings.Cut(strings.ToLower(text), "://")
	return scheme == "http" || scheme == "https"
}

// schemePorts maps URL schemes to default ports. Other schemes use the property's default port.
var schemePorts = map[string]string{
	"http": "80", "https": "443", "ws": "80", "wss": "443", "ftp": "21", "ftps": "990", "sftp": "22",
	"amqp": "5672", "amqps": "5671", "amqp1": "5672", "amqps1": "5671", "kafka": "9092", "kafkas": "9093",
	"mqtt": "1883", "mqtts": "8883",
}

// hostPort returns an address as host:port, or "" if it is not a valid address.
func hostPort(address, port string) string {
	if _, _, isURL := strings.Cut(address, "://"); isURL {
		u, err := url.Parse(address)
		if err != nil {
			return ""
		}
		address = u.Host // without credentials and path
		if own, known := schemePorts[u.Scheme]; known {
			port = own
		}
	}
	if host, given, err := net.SplitHostPort(address); err == nil {
		address, port = host, given
	} else if inner, ok := strings.CutPrefix(address, "["); ok {
		address = strings.TrimSuffix(inner, "]")
	}
	if _, err := netip.ParseAddr(address); err != nil && strings.Contains(address, ":") {
		return "" // neither host:port nor an IPv6 address
	}
	if address == "" || port == "" || strings.ContainsAny(address, " /@${}\r\n\t\x00") {
		return ""
	}
	return net.JoinHostPort(address, port)
}
