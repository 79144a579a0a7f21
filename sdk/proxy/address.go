package proxy

import (
	"fmt"
	"net"
	"strings"
)

// HostPort returns address as host:port, using protocolPort if it has no port.
func HostPort(address, protocolPort string) (string, error) {
	if strings.ContainsAny(address, " \r\n\x00/\\") {
		return "", fmt.Errorf("%q is not an address", address)
	}
	host, port, err := net.SplitHostPort(address)
	switch {
	case err == nil:
	case strings.HasPrefix(address, "[") && strings.HasSuffix(address, "]"):
		host = address[1 : len(address)-1]
		port = protocolPort
	case net.ParseIP(address) != nil || !strings.Contains(address, ":"):
		host = address
		port = protocolPort
	default:
		return "", fmt.Errorf("%q is not an address", address)
	}
	if host == "" || port == "" {
		return "", fmt.Errorf("%q lacks a host or a port", address)
	}
	return net.JoinHostPort(host, port), nil
}
