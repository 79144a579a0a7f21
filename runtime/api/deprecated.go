package api

import "context"

// People is the former name of Authenticator.
//
// Deprecated: Use [Authenticator].
type People = Authenticator

// Holder is the former name of Principal.
//
// Deprecated: Use [Principal].
type Holder = Principal

// Part is the former name of Target.
//
// Deprecated: Use [Target].
type Part = Target

// QuorumKnower is the former name of QuorumChecker.
//
// Deprecated: Use [QuorumChecker].
type QuorumKnower = QuorumChecker

// ContentKeeper is the former name of ContentStore.
//
// Deprecated: Use [ContentStore].
type ContentKeeper = ContentStore

// DeploymentKeeper is the former name of DeploymentStore.
//
// Deprecated: Use [DeploymentStore].
type DeploymentKeeper = DeploymentStore

// SecretKeeper is the former name of SecretStore.
//
// Deprecated: Use [SecretStore].
type SecretKeeper = SecretStore

// TokenKeeper is the former name of TokenStore.
//
// Deprecated: Use [TokenStore].
type TokenKeeper = TokenStore

// MessageOrder is the former name of MessageCommand.
//
// Deprecated: Use [MessageCommand].
type MessageOrder = MessageCommand

// OrderReply is the former name of CommandReply.
//
// Deprecated: Use [CommandReply].
type OrderReply = CommandReply

// NodeOrders is the former name of NodeCommands.
//
// Deprecated: Use [NodeCommands].
var NodeOrders = NodeCommands

// HostOrders is the former name of HostCommands.
//
// Deprecated: Use [HostCommands].
var HostOrders = HostCommands

// LocationOrders is the former name of LocationCommands.
//
// Deprecated: Use [LocationCommands].
var LocationOrders = LocationCommands

// PortOrders is the former name of PortCommands.
//
// Deprecated: Use [PortCommands].
var PortOrders = PortCommands

// WithHolder is the former name of WithPrincipal.
//
// Deprecated: Use [WithPrincipal].
func WithHolder(ctx context.Context, p *Principal) context.Context { return WithPrincipal(ctx, p) }

// HolderIn is the former name of PrincipalFrom.
//
// Deprecated: Use [PrincipalFrom].
func HolderIn(ctx context.Context) *Principal { return PrincipalFrom(ctx) }

// AnswersFor is the former name of Authorize.
//
// Deprecated: Use [Authorize].
func AnswersFor(ctx context.Context, t Target) error { return Authorize(ctx, t) }
