// Package protocol has what runtime and adapter processes must agree on besides the messages
// in sdk/proto: names, numbers and limits.
//
// It is for the runtime and for package sdk; authors of adapters in Go do not need it.
//
// # Handshake
//
// An adapter prints one line to standard output when it can be connected to, in the form that
// hashicorp/go-plugin has given it:
//
//	1|VERSION|NETWORK|ADDRESS|grpc|CERTIFICATE
//
// VERSION is the newest version of the protocol that the adapter shares with the list in
// [VersionsEnv]. The adapter listens on a socket ("unix" in the directory
// PLUGIN_UNIX_SOCKET_DIR, or "tcp"), admits only the holder of the certificate in
// PLUGIN_CLIENT_CERT, and puts its own into the line. Where [ConnectionEnv] is set, it may instead
// serve gRPC without TLS on that descriptor, with NETWORK "inherited" and the descriptor's number
// as ADDRESS.
package protocol

import "google.golang.org/grpc"

const (
	// MaxMessageBytes bounds one message towards the adapter. Content larger than a few
	// hundred KiB goes through the spool instead.
	MaxMessageBytes = 16 << 20
	// WindowBytes is the flow control's window of stream and connection, in both directions:
	// as much as a few messages of the largest inline content. That it is set also spares
	// the pings by which gRPC would look for one.
	WindowBytes = 1 << 20
	// LogLevelEnv may hold the lowest level that an adapter logs: debug, info (the
	// default), warn or error.
	LogLevelEnv = "FAIRLEAD_LOG_LEVEL"
	// DescribedEnv is set if the runtime has the description of this very binary. Then the
	// adapter may leave the schemas out when it describes itself, as {}.
	DescribedEnv = "FAIRLEAD_DESCRIBED"
	// ConnectionEnv may hold the number of a descriptor: one end of a pair of sockets, whose
	// other end the runtime has. An adapter may serve there instead of listening.
	ConnectionEnv = "FAIRLEAD_CONNECTION"
	// Inherited stands in the handshake line in the place of a network, if the adapter serves
	// on the connection that it has inherited. The descriptor's number is the address.
	Inherited = "inherited"
)

// Keywords that the schema of an endpoint's properties may have besides those of
// JSON Schema.
const (
	// ReachKeyword is true at a property that holds network addresses: host,
	// host:port or URLs, separated by commas.
	ReachKeyword = "x-fairlead-reach"
	// ReachPortsKeyword has the ports for addresses that name none: an object whose
	// key "" has the usual one, and whose keys such as "tls=implicit" have the one for
	// endpoints where that property has that value. The ports are strings.
	ReachPortsKeyword = "x-fairlead-default-ports"
	// ReachInsteadKeyword is true at a property that, where it is set, holds the only
	// addresses that the endpoint connects to: a proxy's.
	ReachInsteadKeyword = "x-fairlead-reach-instead"
	// LatestOnlyKeyword marks a property that is true where each message may replace
	// the one before. Its value is "NAME PROPERTY=VALUE": without that property a new
	// deployment may not have the same NAME for all messages where PROPERTY has that
	// VALUE.
	LatestOnlyKeyword = "x-fairlead-latest-only"
	// SourceKeyword is true at a property that is part of a source's identity.
	SourceKeyword = "x-fairlead-source"
	// DestinationKeyword is true at a property of a send port that is part of its destination's
	// identity, or [DestinationPath] if the property is a path, which is compared in its shortest
	// form.
	DestinationKeyword = "x-fairlead-destination"
	DestinationPath    = "path"
	// CommandKeyword is true at a property that holds a program and its arguments, as a list of
	// strings. The runtime confines the program to the node's secrets.command_dir.
	CommandKeyword = "x-fairlead-command"
	// ReadsKeyword has, at the schema of a receive location as a whole, an object that says which
	// properties select the items that the location reads. The object is a sdk.Reads.
	ReadsKeyword = "x-fairlead-reads"
	// SeveralPartsKeyword has the values of a property with which a receive location's
	// messages may have several parts. OnePartKeyword is true in the schema of a sending side
	// that takes messages of one part only.
	SeveralPartsKeyword = "x-fairlead-several-parts"
	OnePartKeyword      = "x-fairlead-one-part"
	// SeveralRefusedKeyword names, beside SeveralPartsKeyword, properties that deployments from
	// before it was known do not have: with one of them such a port is refused, not only told of.
	SeveralRefusedKeyword = "x-fairlead-several-refused-with"
	// ContextKeyword has, at the schema of a receive location as a whole, the names of the
	// context properties of its items. One that ends with a dot is a family with free names.
	ContextKeyword = "x-fairlead-context"
	// SuspendedAtKeyword has, at the same place, texts that say where a suspended item lies. {{NAME}}
	// stands for the endpoint's property NAME, and [ItemKey] for the item's key. The first text
	// applies whose properties all have a value.
	SuspendedAtKeyword = "x-fairlead-suspended-at"
	ItemKey            = "item.key"
)

// Exit statuses of an adapter that ends itself.
const (
	// ExitLeaseEnded: the lease's deadline passed without a renewal.
	ExitLeaseEnded = 75
	// ExitOrphaned: standard input was closed, so the runtime is gone.
	ExitOrphaned = 76
)

// Cookie and CookieValue are a variable of the environment that tells an adapter started by a
// runtime from one started by a person. It is no security.
const (
	Cookie      = "FAIRLEAD_ADAPTER"
	CookieValue = "6f1c3f0c-9d52-4c36-a7a5-0d1b7d8e5a10"
)

// NewServer makes the adapter's gRPC server with the limits of this package.
func NewServer(opts []grpc.ServerOption) *grpc.Server {
	return grpc.NewServer(append(opts, grpc.MaxRecvMsgSize(MaxFrameBytes),
		grpc.InitialWindowSize(WindowBytes), grpc.InitialConnWindowSize(WindowBytes))...)
}
