// Package sdk is for writing Fairlead adapters.
//
// An adapter is a kind of endpoint (FTP, POP3, a queue, ...), delivered as one
// binary, fairlead-adapter-NAME, whose main is one call of [Serve]. It can
// receive, send, or both:
//
//   - a [PolledSource] lists its items, opens them and settles them;
//   - a [PushedSource] receives items and passes each to a deliver function;
//   - a [Sink] sends messages, and is a [Prober] if it can tell whether a message has arrived.
//
// The endpoint's properties are a plain struct with tags. The JSON Schema, the defaults, the
// validation and the reference page come from this struct (see [Properties]).
//
// The SDK does the rest: scheduling, concurrency, back-off, waiting until a growing file is
// stable, keeping track of keys, spooling of large content, the lease and the orderly stop.
//
// # The life of a handler
//
// A handler is one process of the adapter on the node that owns its host.
//
//  1. The runtime starts the process and asks for the adapter's description.
//  2. For every endpoint of the host the SDK decodes the properties and calls the
//     adapter's open function, once per endpoint. No network is needed yet: most
//     adapters connect at first use.
//  3. Sources are listed or run, items are opened, messages sent, as long as the
//     runtime renews the lease. Methods of one endpoint may be called from several
//     goroutines, up to its max_in_flight, unless their comment says otherwise.
//  4. On drain nothing new is taken up, and the operations under way are finished.
//  5. Close is called on every endpoint, and the process exits.
//
// Every context passed to an adapter ends with the lease at the latest, and the process exits at
// that moment, whatever the adapter is doing, because another node may act from then on. An
// adapter needs to do nothing about this, except that its effects must pass through calls that
// the SDK makes. The comment of each method says how long the method may take.
//
// A panic in a method is logged and counts as a plain error; the other endpoints continue. A panic
// in a goroutine that the adapter has started ends the process, and the runtime starts another.
//
// Package adaptertest checks that an adapter keeps the promises made here. The example is a
// complete adapter.
package sdk

import (
	"context"
	"log/slog"
	"sync"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// ProtocolVersion is the version of the protocol between runtime and adapter.
const ProtocolVersion = protocol.ProtocolVersion

// Adapter describes one adapter. At least one of Receive and Send is set.
type Adapter struct {
	// Name is the adapter's name in deployments: lower case letters, digits and dashes.
	Name string
	// Version is a semantic version.
	Version string
	// Summary is one sentence for `fairlead adapter list`.
	Summary string
	// Receive is the result of Polled or Pushed.
	Receive Receiver
	// Send is the result of Sends.
	Send Sender
	// Context has the names of the context properties of the adapter's items, such as webdav.name.
	// A name with a dot at the end stands for all names that begin with it. Deployments are
	// checked against these names. Status pages, and ports that keep a file's time, take an item's
	// name, size and time from NAME.name, NAME.size (bytes) and NAME.modified (RFC 3339).
	Context []string
}

// Env is the environment of an endpoint.
type Env struct {
	// Endpoint is the name of the receive location or send port.
	Endpoint string
	// FormerNames are earlier names of a receive location, the newest last. What an adapter has
	// marked at the source with one of them, such as a claimed file, belongs to this location.
	FormerNames []string
	// Host and Node are the names of the endpoint's host and of the node that runs it.
	Host, Node string
	// Cluster identifies the cluster, even among clusters of the same name. The value survives a
	// recovery of the cluster from a partly lost ledger.
	Cluster string
	// Epoch is the fencing token of the ownership under which the process runs. Every later owner
	// has a larger one. Successive processes of an endpoint under the same owner share their
	// epoch. It is 0 if the host runs on every node.
	Epoch uint64
	// Ordered asks a source to keep its items in order: a polled source lists them in order, and a
	// pushed source delivers the next item only after the verdict on the previous one.
	Ordered bool
	// MaxInFlight is the largest number of items under way, or of concurrent sends.
	MaxInFlight int
	// Log writes to the node's log, with the endpoint's name. Do not log secrets.
	Log *slog.Logger

	note    func(text string)
	changed func()
}

// Note shows operators a remark about a working endpoint, such as a promise that the adapter cannot
// keep with this server. The status shows the remark until the next Note; an empty text removes it.
func (e Env) Note(text string) {
	if e.note != nil {
		e.note(text)
	}
}

// Changed tells the SDK that a polled source has new items, for servers that notify their clients.
// The source is then listed at once, in addition to the scheduled polls, unless the location is
// paused, backs off, or is polled only at fixed times. Changed may be called at any time, from any
// goroutine.
func (e Env) Changed() {
	if e.changed != nil {
		e.changed()
	}
}

// Receiver is the receiving side of an adapter, made by [Polled] or [Pushed].
type Receiver interface{ receiver() *receiverKind }

// Sender is the sending side of an adapter, made by [Sends].
type Sender interface{ sender() *senderKind }

// Option configures a side of an adapter.
type Option func(*options)

type options struct {
	exclusive, probes, onePart bool
	suspendedAt                []string
}

// Exclusive declares that two handlers reading the same endpoint would take items twice,
// because the protocol has no lock. Hosts of such locations must be clustered.
func Exclusive() Option { return func(o *options) { o.exclusive = true } }

// Probes declares that the adapter's sinks are a [Prober], at least with some properties. The
// runtime needs to know this before it opens an endpoint. An endpoint whose sink is a Prober
// without this declaration is rejected, because the runtime would never probe.
func Probes() Option { return func(o *options) { o.probes = true } }

// OnePart declares that the adapter's sinks refuse messages of several parts. Users then learn of a
// conflict when they deploy, and not from the first mail with an attachment.
func OnePart() Option { return func(o *options) { o.onePart = true } }

// SuspendedAt declares where an item lies while it is suspended, for the people who decide what
// becomes of it: "in the folder {{directory}}, as {{item.key}}". {{NAME}} stands for the property
// NAME of the receive location, which must not be a secret, and {{item.key}} for the item's key.
// Of several texts the first applies whose properties all have a value.
func SuspendedAt(texts ...string) Option { return func(o *options) { o.suspendedAt = texts } }

// Polled returns the receiving side for a [PolledSource]. open opens the source for one endpoint.
func Polled[P any](open func(ctx context.Context, p P, env Env) (PolledSource, error), opts ...Option) Receiver {
	k := newReceiverKind[P](opts)
	k.openPolled = func(ctx context.Context, properties []byte, env Env) (PolledSource, error) {
		p, err := DecodeProperties[P](properties)
		if err != nil {
			return nil, err
		}
		return open(ctx, p, env)
	}
	return k
}

// Pushed returns the receiving side for a [PushedSource]. open opens the source for one endpoint.
func Pushed[P any](open func(ctx context.Context, p P, env Env) (PushedSource, error), opts ...Option) Receiver {
	k := newReceiverKind[P](opts)
	k.openPushed = func(ctx context.Context, properties []byte, env Env) (PushedSource, error) {
		p, err := DecodeProperties[P](properties)
		if err != nil {
			return nil, err
		}
		return open(ctx, p, env)
	}
	return k
}

// Sends returns the sending side. open opens the sink for one endpoint.
func Sends[P any](open func(ctx context.Context, p P, env Env) (Sink, error), opts ...Option) Sender {
	k := newSenderKind[P](opts)
	k.open = func(ctx context.Context, properties []byte, env Env) (Sink, error) {
		p, err := DecodeProperties[P](properties)
		if err != nil {
			return nil, err
		}
		return open(ctx, p, env)
	}
	return k
}

// receiverKind and senderKind have the functions of a side, without the type of its properties.
type receiverKind struct {
	options
	schema     func() ([]byte, error)
	check      func(properties []byte) error
	openPolled func(context.Context, []byte, Env) (PolledSource, error)
	openPushed func(context.Context, []byte, Env) (PushedSource, error)
}

type senderKind struct {
	options
	schema func() ([]byte, error)
	check  func(properties []byte) error
	open   func(context.Context, []byte, Env) (Sink, error)
}

func newReceiverKind[P any](opts []Option) *receiverKind {
	k := &receiverKind{schema: sync.OnceValues(Schema[P]), check: checkProperties[P]}
	for _, o := range opts {
		o(&k.options)
	}
	return k
}

func newSenderKind[P any](opts []Option) *senderKind {
	k := &senderKind{check: checkProperties[P]}
	k.schema = sync.OnceValues(func() ([]byte, error) { return sendSchema[P](k.onePart) })
	for _, o := range opts {
		o(&k.options)
	}
	return k
}

func checkProperties[P any](data []byte) error {
	_, err := DecodeProperties[P](data)
	return err
}

func (k *receiverKind) receiver() *receiverKind { return k }
func (k *senderKind) sender() *senderKind       { return k }
