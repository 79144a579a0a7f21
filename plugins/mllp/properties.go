package main

import (
	"errors"
	"net"
	"net/netip"
	"strconv"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Values of the ack, application_ack, auth, tls, on_close, on_error and on_reject properties.
const (
	ackAlways = "always"
	ackBoth   = "both"
	ackIgnore = "ignore"
	none      = "none"
	onRetry   = "retry"
	onAccept  = "accept"
)

type receiveProperties struct {
	Listen         string       `json:"listen" jsonschema:"required,example=0.0.0.0:2575" jsonschema_extras:"x-fairlead-listener=address" jsonschema_description:"Address to listen on, as host:port. Each location needs its own port."`
	Allow          []string     `json:"allow,omitempty" jsonschema_description:"IP addresses or networks that may connect, such as 10.1.2.3 or 10.1.0.0/16. Required unless client_ca_file or auth: none is set."`
	Certificate    string       `json:"certificate,omitempty" jsonschema_description:"Another name for tls.certificate."`
	Key            sdk.Secret   `json:"key,omitempty" jsonschema_description:"Another name for tls.key."`
	Auth           string       `json:"auth" jsonschema:"enum=required,enum=none,default=required" jsonschema_description:"With required, allow or client_ca_file must be set. With none, anyone who can reach the port may send."`
	ACK            string       `json:"ack" jsonschema:"enum=as_requested,enum=always,enum=both,default=as_requested" jsonschema_description:"When to acknowledge a message: once as_requested by its MSH-15 and MSH-16, or always once. With both, a message that asks for an accept ACK and an application ACK gets both."`
	Remember       sdk.Duration `json:"remember" jsonschema:"default=24h" jsonschema_description:"How long a repeated message is acknowledged without being delivered again. With 0s, every message is delivered."`
	MaxSize        int          `json:"max_size" jsonschema:"minimum=1024,maximum=268435456,default=16777216" jsonschema_description:"Maximum size of a message, in bytes. Each connection holds one message in memory."`
	MaxConnections int          `json:"max_connections" jsonschema:"minimum=1,maximum=10000,default=32" jsonschema_description:"Maximum number of open connections. Further connections are closed immediately."`
	Timeout        sdk.Duration `json:"timeout" jsonschema:"default=25s" jsonschema_description:"Time limit for each of the TLS handshake, reading a message, delivering it, and writing its ACK. Keep it below the sender's ACK timeout."`
	IdleTimeout    sdk.Duration `json:"idle_timeout" jsonschema:"default=1h" jsonschema_description:"How long a connection stays open without a message."`
	netconf.ServerTLS
}

// serverTLS returns the TLS properties, with certificate and key under their common names.
func (p receiveProperties) serverTLS() netconf.ServerTLS {
	if p.Certificate != "" {
		p.TLS = &netconf.KeyPair{Certificate: p.Certificate, Key: p.Key}
	}
	return p.ServerTLS
}

// Validate returns the errors that the schema cannot express.
func (p receiveProperties) Validate() error {
	_, err := parseNetworks(p.Allow)
	restricted := len(p.Allow) > 0 || p.VerifiesClients()
	return errors.Join(err,
		problemIf(!isHostPort(p.Listen), "listen", "must be host:port, such as 0.0.0.0:2575"),
		problemIf(!restricted && p.Auth != none, "auth", "MLLP has no login, so anyone could send; set allow or client_ca_file, or set auth: none"),
		problemIf(restricted && p.Auth == none, "auth", "is none, which contradicts allow and client_ca_file; remove it"),
		problemIf((p.Certificate == "") != (p.Key == ""), "key", "set both certificate and key, or neither"),
		problemIf(p.Certificate != "" && p.TLS != nil, "certificate", "cannot be combined with tls; remove certificate and key"),
		errors.Join(p.serverTLS().Problems()...),
		problemIf(p.Timeout <= 0, "timeout", "must be positive"),
		problemIf(p.IdleTimeout <= 0, "idle_timeout", "must be positive"),
		problemIf(p.Remember < 0, "remember", "must not be negative"),
	)
}

type sendProperties struct {
	Address        string       `json:"address" reach:"2575" destination:"true" jsonschema:"required,example=lab.example.com:2575" jsonschema_description:"Receiver, as host:port."`
	TLS            string       `json:"tls" jsonschema:"enum=required,enum=implicit,enum=none,default=implicit" jsonschema_description:"With required or implicit, the connection uses TLS. With none, it is not encrypted."`
	ACK            string       `json:"ack" jsonschema:"enum=as_requested,enum=always,default=as_requested" jsonschema_description:"When to expect an ACK: as_requested by the message's MSH-15 and MSH-16, or always."`
	ApplicationACK string       `json:"application_ack" jsonschema:"enum=wait,enum=ignore,default=wait" jsonschema_description:"After CA, wait for the application ACK if MSH-16 asks for one. Use ignore if the receiver sends none, or sends it on another connection."`
	ErrorWait      sdk.Duration `json:"error_wait" jsonschema:"default=1s" jsonschema_description:"How long to wait for a negative ACK if success is not acknowledged, as with ER in MSH-16."`
	OnClose        string       `json:"on_close" jsonschema:"enum=retry,enum=accept,default=retry" jsonschema_description:"With accept, a message that asks for no positive ACK counts as delivered when the receiver closes the connection. This can lose messages, especially behind a load balancer. With retry, it is in doubt."`
	OnError        string       `json:"on_error" jsonschema:"enum=suspend,enum=retry,enum=accept,default=suspend" jsonschema_description:"Reaction to AE and CE: suspend the message, retry it, or accept it as delivered."`
	OnReject       string       `json:"on_reject" jsonschema:"enum=suspend,enum=retry,enum=accept,default=retry" jsonschema_description:"Reaction to AR and CR: suspend the message, retry it, or accept it as delivered."`
	KeepOpen       bool         `json:"keep_open" jsonschema:"default=true" jsonschema_description:"Reuse the connection. Set it to false for a receiver that closes the connection after each ACK."`
	MaxSize        int64        `json:"max_size" jsonschema:"minimum=1024,maximum=268435456,default=16777216" jsonschema_description:"Maximum size of a message or its ACK, in bytes."`
	Timeout        sdk.Duration `json:"timeout" jsonschema:"default=30s" jsonschema_description:"Time limit for each of connecting, writing a message, and waiting for its ACK."`
	netconf.Client
}

// Validate returns the errors that the schema cannot express.
func (p sendProperties) Validate() error {
	connection := p.Problems()
	if p.TLS == none {
		connection = append(connection, p.ProblemsWithoutTLS()...)
	}
	return errors.Join(
		problemIf(p.ErrorWait < 0, "error_wait", "must not be negative"),
		problemIf(p.OnClose == onAccept && p.ACK == ackAlways, "on_close", "has no effect with ack: always; remove one of them"),
		problemIf(!isHostPort(p.Address) || p.Address[0] == ':', "address", "must be host:port, such as lab.example.com:2575"),
		errors.Join(connection...),
		problemIf(p.Timeout <= 0, "timeout", "must be positive"),
	)
}

func problemIf(invalid bool, property, problem string) error {
	if !invalid {
		return nil
	}
	return &sdk.PropertyError{Property: property, Problem: problem}
}

func isHostPort(address string) bool {
	_, port, _ := net.SplitHostPort(address)
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n > 0
}

func parseNetworks(list []string) ([]netip.Prefix, error) {
	var networks []netip.Prefix
	for _, text := range list {
		network, err := netip.ParsePrefix(text)
		if address, notAddress := netip.ParseAddr(text); notAddress == nil {
			network, err = address.Unmap().Prefix(address.Unmap().BitLen())
		}
		if err != nil {
			return nil, sdk.PropertyErrorf("allow", "%q is not an IP address or a network such as 10.1.0.0/16", text)
		}
		networks = append(networks, network)
	}
	return networks, nil
}
