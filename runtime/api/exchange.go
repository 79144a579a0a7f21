package api

import "context"

// Exchange is the part of [Backend] that handles messages, receive locations, send ports and
// routes. Its methods are safe for concurrent use and return when their context is done.
//
// The Server has already validated the input: filters compile, states and commands are known,
// and message IDs are complete.
type Exchange interface {
	// Messages returns the matching messages from all nodes, oldest first, with the semantics of
	// MessageFilter.Matcher. The result may include context and history, which a condition can
	// refer to. The Server strips them.
	Messages(ctx context.Context, f MessageFilter) (*MessageList, error)
	// Message returns a message with its context and history. It works after delivery too, for
	// as long as the history is retained. It returns a NotFound problem for an unknown message.
	Message(ctx context.Context, id string) (*Message, error)
	// ResumeMessages retries suspended or waiting messages, and returns once the command is committed.
	// Messages that are unknown or cannot be resumed are listed in the reply and are not an
	// error. If a port is given, in-flight and in-doubt messages can also be selected by ID.
	ResumeMessages(ctx context.Context, o MessageCommand) (*CommandReply, error)
	// DiscardMessages discards messages, selected as for ResumeMessages. They are sent to no
	// further port and are settled at their source.
	DiscardMessages(ctx context.Context, o MessageCommand) (*CommandReply, error)

	Location(ctx context.Context, name string) (*LocationStatus, error)
	// SetLocation runs one of LocationCommands and returns the location's resulting state.
	SetLocation(ctx context.Context, name, command string) (*LocationStatus, error)
	Port(ctx context.Context, name string) (*PortStatus, error)
	// SetPort runs one of PortCommands and returns the port's resulting state.
	SetPort(ctx context.Context, name, command string) (*PortStatus, error)

	// TestRoute reports where a message with the given properties would be routed. Nothing is sent.
	TestRoute(ctx context.Context, r RouteRequest) (*RouteReply, error)
}

var _ Exchange = (*Client)(nil)
