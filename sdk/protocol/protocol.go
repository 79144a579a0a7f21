// Package protocol defines the names, constants and limits shared by the runtime and adapter
// processes, other than the messages in sdk/proto.
//
// It is used by the runtime and package sdk. Authors of Go adapters do not need it.
//
// # Handshake
//
// When an adapter is ready for a connection, it prints a hashicorp/go-plugin handshake line to
// standard output:
//
//	1|VERSION|NETWORK|ADDRESS|grpc|CERTIFICATE
//
// VERSION is the highest protocol version in [VersionsEnv] that the adapter supports. The
// adapter listens on a socket ("unix" in the directory PLUGIN_UNIX_SOCKET_DIR, or "tcp"),
// accepts only the client certificate in PLUGIN_CLIENT_CERT, and prints its own as CERTIFICATE.
// If [ConnectionEnv] is set, it may instead serve gRPC without TLS on that file descriptor, with
// "inherited" as NETWORK and the descriptor's number as ADDRESS.
package protocol

import (
	"google.golang.org/grpc"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/mem"
)

const (
	// MaxMessageBytes is the maximum size of a message sent to an adapter. Content larger than a
	// few hundred KiB goes through the spool instead.
	MaxMessageBytes = 16 << 20
	// WindowBytes is the flow control window for streams and connections, in both directions. It
	// fits a few messages with the largest inline content. A fixed window also disables the
	// pings that gRPC uses to estimate one.
	WindowBytes = 1 << 20
	// LogLevelEnv optionally sets an adapter's minimum log level: debug, info (the default),
	// warn or error.
	LogLevelEnv = "FAIRLEAD_LOG_LEVEL"
	// HandlerDirEnv holds the process's private directory, which the runtime removes after the
	// process has ended. Pass the variable on to child processes: the runtime finds them by it.
	HandlerDirEnv = "FAIRLEAD_HANDLER"
	// DescribedEnv is set if the runtime already has the description of this exact binary. The
	// adapter may then return {} in place of its schemas.
	DescribedEnv = "FAIRLEAD_DESCRIBED"
	// ConnectionEnv optionally holds the file descriptor of a socket that is already connected
	// to the runtime. An adapter may serve on it instead of listening.
	ConnectionEnv = "FAIRLEAD_CONNECTION"
	// Inherited is the network in the handshake line of an adapter that serves on its inherited
	// connection. The address is the descriptor's number.
	Inherited = "inherited"
)

// Fairlead's extensions to JSON Schema, used in the schemas of endpoint properties.
const (
	// ReachKeyword is true on a property that holds network addresses: a comma-separated list of
	// host, host:port or URL values.
	ReachKeyword = "x-fairlead-reach"
	// ReachPortsKeyword holds the default ports, as an object with string values. The key ""
	// gives the usual port. A key such as "tls=implicit" gives the port to use when that
	// property has that value.
	ReachPortsKeyword = "x-fairlead-default-ports"
	// ReachInsteadKeyword is true on a property that holds a proxy's address. If the property is
	// set, the endpoint connects only to that address.
	ReachInsteadKeyword = "x-fairlead-reach-instead"
	// LatestOnlyKeyword marks a boolean property that allows each message to overwrite the
	// previous one. Its value is "NAME PROPERTY=VALUE". Unless the marked property is set, a new
	// deployment may not give all messages the same NAME when PROPERTY equals VALUE.
	LatestOnlyKeyword = "x-fairlead-latest-only"
	// SourceKeyword is true on a property that is part of a source's identity.
	SourceKeyword = "x-fairlead-source"
	// DestinationKeyword is true on a send port property that is part of the destination's
	// identity. It is [DestinationPath] if the property is a path, which is cleaned before
	// comparison.
	DestinationKeyword = "x-fairlead-destination"
	DestinationPath    = "path"
	// LocalPathKeyword is true on a property that holds a path on the node. The runtime places the
	// endpoint's host only on nodes whose operating system fits that path.
	LocalPathKeyword = "x-fairlead-local-path"
	// CommandKeyword is true on a property that holds a program and its arguments as a list of
	// strings. The runtime only allows programs in the node's secrets.command_dir.
	CommandKeyword = "x-fairlead-command"
	// ReadsKeyword, at the top level of a receive schema, holds an sdk.Reads object that names
	// the properties that select which items the location reads.
	ReadsKeyword = "x-fairlead-reads"
	// WritesKeyword, at the top level of a send schema, holds an sdk.Writes object that names the
	// properties that determine where the port writes.
	WritesKeyword = "x-fairlead-writes"
	// SeveralPartsKeyword lists the values of a receive property that can produce multipart
	// messages. OnePartKeyword is true in the schema of a sending side that accepts only
	// single-part messages.
	SeveralPartsKeyword = "x-fairlead-several-parts"
	OnePartKeyword      = "x-fairlead-one-part"
	// SeveralRefusedKeyword accompanies SeveralPartsKeyword. It lists properties that older
	// deployments cannot contain. If one of them is set, a single-part port is an error instead
	// of a warning.
	SeveralRefusedKeyword = "x-fairlead-several-refused-with"
	// ListensKeyword is true in the schema of a receiving side whose items are requests, and
	// RespondsKeyword in that of a sending side that can return responses.
	ListensKeyword  = "x-fairlead-listens"
	RespondsKeyword = "x-fairlead-responds"
	// ListenerKeyword gives the role of a listener's top-level property: it holds the host:port,
	// distinguishes locations that share an address, or is set if the location uses TLS.
	ListenerKeyword = "x-fairlead-listener"
	ListenerAddress = "address"
	ListenerPath    = "path"
	ListenerTLS     = "tls"
	// ReplacesKeyword, on a top-level send property, holds the string or boolean value with which
	// a deployment asks the port to overwrite existing files.
	ReplacesKeyword = "x-fairlead-replaces"
	// InFlightKeyword is a number on a top-level property. It raises the default max_in_flight of
	// endpoints that set the property. More messages in flight must need no more connections.
	InFlightKeyword = "x-fairlead-in-flight"
	// ContextKeyword, at the top level of a receive schema, lists the context properties of the
	// location's items. A name that ends in a dot is a prefix.
	ContextKeyword = "x-fairlead-context"
	// SuspendedAtKeyword, at the top level of a receive schema, lists templates that describe
	// where to find a suspended item. {{NAME}} expands to the endpoint property NAME, and
	// [ItemKey] to the item's key. The first template whose properties are all set is used.
	SuspendedAtKeyword = "x-fairlead-suspended-at"
	ItemKey            = "item.key"
)

// Exit statuses of an adapter that terminates itself.
const (
	// ExitLeaseEnded means that the lease expired without being renewed.
	ExitLeaseEnded = 75
	// ExitOrphaned means that standard input was closed, so the runtime has exited.
	ExitOrphaned = 76
)

// Cookie and CookieValue are the name and value of an environment variable that lets an adapter
// detect whether the runtime or a user started it. They are not a security measure.
const (
	Cookie      = "FAIRLEAD_ADAPTER"
	CookieValue = "6f1c3f0c-9d52-4c36-a7a5-0d1b7d8e5a10"
)

// gRPC clears a whole pooled buffer for each message, and its default pool has no size between
// 32 KiB and 1 MiB. Many full frames and step responses are in that range. The codec's pool can
// only be replaced for the whole process, and only during initialization.
func init() {
	experimental.SetDefaultBufferPool(mem.NewTieredBufferPool(256, 4<<10, 16<<10, 32<<10, 64<<10, 128<<10, 256<<10, 512<<10, 1<<20))
}

// NewServer creates an adapter's gRPC server with the limits defined in this package.
func NewServer(opts []grpc.ServerOption) *grpc.Server {
	return grpc.NewServer(append(opts, grpc.MaxRecvMsgSize(MaxFrameBytes),
		grpc.InitialWindowSize(WindowBytes), grpc.InitialConnWindowSize(WindowBytes))...)
}

// AheadSlots is the number of messages that an ordered port may stage ahead, beyond its max_in_flight.
const AheadSlots = 7
