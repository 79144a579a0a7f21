// Package wire connects the runtime and adapter processes through hashicorp/go-plugin. It
// defines the handshake and the client and server plugin sets, and re-exports constants from
// package protocol.
//
// It is used by the runtime and package sdk. Adapter authors do not need it.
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

// StepsPluginName is the name under which the Steps service is dispensed.
const StepsPluginName = "steps"

// Constants re-exported from package protocol.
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

// Handshake lets a plugin detect whether the runtime or a user started it. It is not a security
// measure. [ClientPlugins] and [ServerPlugins] negotiate the protocol version.
var Handshake = plugin.HandshakeConfig{MagicCookieKey: protocol.Cookie, MagicCookieValue: protocol.CookieValue}

// ClientPlugins returns the runtime's value for plugin.ClientConfig.VersionedPlugins. Dispensing
// [PluginName] returns an [adapterpb.AdapterClient], and [StepsPluginName] an
// [adapterpb.StepsClient].
func ClientPlugins() map[int]plugin.PluginSet {
	all := map[int]plugin.PluginSet{1: {PluginName: clientPlugin{}, StepsPluginName: stepsClientPlugin{}}}
	if protocol.Framed() {
		all[2] = plugin.PluginSet{PluginName: clientPlugin{framed: true}, StepsPluginName: stepsClientPlugin{}}
	}
	return all
}

// ServerPlugins returns the adapter's value for plugin.ServeConfig.VersionedPlugins. If s is also
// an [adapterpb.StepsServer], both services are served.
func ServerPlugins(s adapterpb.AdapterServer) map[int]plugin.PluginSet {
	steps, _ := s.(adapterpb.StepsServer)
	both := plugin.PluginSet{PluginName: serverPlugin{server: protocol.FramedServer{AdapterServer: s}, steps: steps}}
	return map[int]plugin.PluginSet{1: both, 2: both}
}

// NewServer calls [protocol.NewServer].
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

// GRPCServer always fails, because the runtime is only a client.
func (clientPlugin) GRPCServer(*plugin.GRPCBroker, *grpc.Server) error {
	return errors.New("wire: GRPCServer called on the client plugin")
}

type stepsClientPlugin struct{ clientPlugin }

// GRPCClient returns an adapterpb.StepsClient on conn.
func (stepsClientPlugin) GRPCClient(_ context.Context, _ *plugin.GRPCBroker, conn *grpc.ClientConn) (any, error) {
	return protocol.NewStepsClient(conn), nil
}

type serverPlugin struct {
	plugin.NetRPCUnsupportedPlugin
	server adapterpb.AdapterServer
	steps  adapterpb.StepsServer // may be nil
}

var _ plugin.GRPCPlugin = serverPlugin{}

// GRPCClient always fails, because an adapter is only a server.
func (serverPlugin) GRPCClient(context.Context, *plugin.GRPCBroker, *grpc.ClientConn) (any, error) {
	return nil, errors.New("wire: GRPCClient called on the server plugin")
}

// GRPCServer registers the adapter.
func (p serverPlugin) GRPCServer(_ *plugin.GRPCBroker, s *grpc.Server) error {
	adapterpb.RegisterAdapterServer(s, p.server)
	if p.steps != nil {
		protocol.RegisterStepsServer(s, p.steps)
	}
	return nil
}
