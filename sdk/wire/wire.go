// Package wire connects the runtime and adapter processes through hashicorp/go-plugin: the
// handshake, the two plugin sets, and the names, numbers and limits of package protocol.
//
// It is for the runtime and for package sdk; authors of adapters do not need it.
package wire

import (
	"context"
	"errors"

	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// PluginName is the name under which the Adapter service is dispensed.
const PluginName = "adapter"

// These are those of package protocol.
const (
	ProtocolVersion     = protocol.ProtocolVersion
	MaxMessageBytes     = protocol.MaxMessageBytes
	WindowBytes         = protocol.WindowBytes
	LogLevelEnv         = protocol.LogLevelEnv
	ReachKeyword        = protocol.ReachKeyword
	ReachPortsKeyword   = protocol.ReachPortsKeyword
	ReachInsteadKeyword = protocol.ReachInsteadKeyword
	LatestOnlyKeyword   = protocol.LatestOnlyKeyword
	SourceKeyword       = protocol.SourceKeyword
	ExitLeaseEnded      = protocol.ExitLeaseEnded
	ExitOrphaned        = protocol.ExitOrphaned
)

// Handshake tells a plugin started by a runtime from one started by a person. It
// is no security. The protocol's version is negotiated by [ClientPlugins] and
// [ServerPlugins].
var Handshake = plugin.HandshakeConfig{MagicCookieKey: protocol.Cookie, MagicCookieValue: protocol.CookieValue}

// ClientPlugins is the runtime's side, for plugin.ClientConfig.VersionedPlugins.
// Dispensing [PluginName] gives an [adapterpb.AdapterClient].
func ClientPlugins() map[int]plugin.PluginSet {
	all := map[int]plugin.PluginSet{1: {PluginName: clientPlugin{}}}
	if protocol.Framed() {
		all[2] = plugin.PluginSet{PluginName: clientPlugin{framed: true}}
	}
	return all
}

// ServerPlugins is the adapter's side, for plugin.ServeConfig.VersionedPlugins.
func ServerPlugins(s adapterpb.AdapterServer) map[int]plugin.PluginSet {
	both := plugin.PluginSet{PluginName: serverPlugin{server: protocol.FramedServer{AdapterServer: s}}}
	return map[int]plugin.PluginSet{1: both, 2: both}
}

// NewServer is that of package protocol.
func NewServer(opts []grpc.ServerOption) *grpc.Server { return protocol.NewServer(opts) }

type clientPlugin struct {
	plugin.NetRPCUnsupportedPlugin
	framed bool // protocol 2
}

var _ plugin.GRPCPlugin = clientPlugin{}

// GRPCClient returns an adapterpb.AdapterClient on conn.
func (p clientPlugin) GRPCClient(_ context.Context, _ *plugin.GRPCBroker, conn *grpc.ClientConn) (any, error) {
	client := adapterpb.NewAdapterClient(conn)
	if p.framed {
		return adapterpb.AdapterClient(protocol.FramedClient{AdapterClient: client}), nil
	}
	return client, nil
}

// GRPCServer fails: the runtime serves no adapters.
func (clientPlugin) GRPCServer(*plugin.GRPCBroker, *grpc.Server) error {
	return errors.New("wire: this is the client's side")
}

type serverPlugin struct {
	plugin.NetRPCUnsupportedPlugin
	server adapterpb.AdapterServer
}

var _ plugin.GRPCPlugin = serverPlugin{}

// GRPCClient fails: an adapter calls nobody.
func (serverPlugin) GRPCClient(context.Context, *plugin.GRPCBroker, *grpc.ClientConn) (any, error) {
	return nil, errors.New("wire: this is the server's side")
}

// GRPCServer registers the adapter.
func (p serverPlugin) GRPCServer(_ *plugin.GRPCBroker, s *grpc.Server) error {
	adapterpb.RegisterAdapterServer(s, p.server)
	return nil
}
