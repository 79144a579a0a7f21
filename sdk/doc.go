// Package sdk provides the API for writing Fairlead adapters.
//
// An adapter connects Fairlead to one kind of endpoint, such as FTP, POP3 or a message queue. It
// ships as a single binary, fairlead-adapter-NAME, whose main function calls [Serve]. The SDK
// handles scheduling, concurrency, backoff, spooling, lease enforcement and graceful shutdown.
// `fairlead adapter create` generates a working project.
//
// Most adapters need only a few of this package's names. Read the next section, then the one for
// your task.
//
// # Every adapter
//
//   - [Adapter] declares what the binary provides, and [Serve] runs it.
//   - [Env] gives an endpoint its log and limits.
//   - [Guard] wraps every connection, so that a former owner cannot write to it.
//   - [Disconnected], [Permanent] and [Gone] mark an outage, a bad message and a missing item.
//   - [LogIn] wraps a login, so that a refused password does not lock the account.
//
// # Receive
//
// Required, one of:
//
//   - [Polled] with a [PolledSource], for a source that can be listed, such as a mailbox. See the
//     package example. For a file server, start with [github.com/fairlead-io/fairlead/sdk/files].
//   - [Pulled] with a [Queue], for a broker. Each message is a [Delivery], which is settled with a
//     [Verdict]. See the example of Pulled.
//
// Both describe a message with an [Item], and return its content with [Body].
//
// Optional: [Exclusive] if the server has no locking, and [RecallingQueue] to let operators resume
// a queue's suspended messages.
//
// # Send
//
// Required: [Sends] with a [Sink], which sends each [Message].
//
// Optional: [Prober] checks whether a message has arrived, and has an example.
// [ConnectionChecker] tells an outage from a bad message. [StagingSink] delivers exactly once
// even if consumers remove messages.
//
// # Steps
//
// Required: [NewStep] with a [Step], which inspects, changes or splits a message. List it in
// [Adapter].Steps. See the example of NewStep.
//
// Optional: [At] adds a position in the input to an error.
//
// Steps run in a process of their own, without endpoints or a lease, so they must have no side
// effects. The SDK decodes the settings, streams content through the node's spool, and enforces
// the timeout and the output limit. A panic fails only the message that caused it.
//
// # Listeners
//
// Required: [Pushed] with the option [Listens], and an [Intake] that submits each request. See the
// example of [Intake].
//
// Optional: [Listen] opens a TCP port whose connections are guarded. A [Buffer] holds content
// while it arrives.
//
// # Property tags
//
// An endpoint's properties are a plain struct, from which the SDK derives the JSON Schema,
// defaults, validation and reference documentation. Use [Secret] for passwords and [Duration] for
// timeouts. [Properties] has the details of each tag.
//
//	json:"name"                   the property's name
//	jsonschema:"required"         also default=, enum=, minimum= and other constraints
//	jsonschema_description:"..."  its documentation
//	jsonschema_extras:"KEY=VALUE" another schema keyword
//	source:"true"                 identifies the source: tag the server, account, and queue or table
//	destination:"true"            determines where messages go; "path" for a directory
//	reach:"443"                   the server's address, with its default port
//	local:"true"                  a path on the node
//	command:"true"                a program and its arguments
//	in_flight:"256"               raises the default max_in_flight if the property is set
//	several:"VALUE,VALUE"         the values that can produce multipart messages
//
// # Handler lifecycle
//
// A handler is one adapter process, running on the node that owns its host.
//
//  1. The runtime starts the process and requests the adapter's description.
//  2. For each endpoint of the host, the SDK decodes the properties and calls the adapter's
//     open function once. This does not need the network: most adapters connect on first use.
//  3. While the runtime keeps renewing the lease, the SDK lists or runs sources, opens items
//     and sends messages. Unless documented otherwise, an endpoint's methods may be called
//     from up to max_in_flight goroutines concurrently.
//  4. During a drain, the SDK starts no new work and finishes the operations in flight.
//  5. The SDK closes every endpoint, and the process exits.
//
// When the lease expires, another node may take over, so the process exits immediately, even in
// the middle of a call. No context passed to an adapter outlives the lease. For this fencing to
// work, an adapter must cause side effects only in methods that the SDK calls; see also [Guard].
// Each method documents its timeout.
//
// A panic in a method is logged and treated as a plain error, and other endpoints keep running.
// A panic in a goroutine started by the adapter crashes the process, and the runtime restarts
// it.
//
// # Testing
//
// [github.com/fairlead-io/fairlead/sdk/adaptertest] verifies that an adapter meets these contracts,
// and [github.com/fairlead-io/fairlead/sdk/steptest] runs and checks a step.
//
// # Names for internal use
//
// Names marked "For Fairlead's own use" serve the bundled adapters and their tests. They keep
// working, and are deprecated only so that documentation folds them away.
package sdk
