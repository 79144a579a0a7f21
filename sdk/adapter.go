package sdk

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// ProtocolVersion is the version of the protocol between the runtime and adapters.
const ProtocolVersion = protocol.ProtocolVersion

// Adapter describes an adapter. At least one of Receive, Send and Steps must be set.
type Adapter struct {
	// Name identifies the adapter in deployments. It consists of lowercase letters, digits and
	// dashes.
	Name string
	// Version is a semantic version.
	Version string
	// Summary is one sentence for `fairlead adapter list`.
	Summary string
	// Receive is the result of Polled, Pulled or Pushed.
	Receive Receiver
	// Send is the result of Sends.
	Send Sender
	// Context lists the context properties that the adapter sets on its items, such as
	// webdav.name. A name that ends in a dot is a prefix and matches any name that starts with
	// it. Deployments are validated against this list. Status pages, and ports that preserve
	// modification times, read an item's name, size and time from NAME.name, NAME.size (bytes)
	// and NAME.modified (RFC 3339).
	Context []string
	// Steps lists the processing steps that the binary provides; see [NewStep].
	Steps []StepType
}

// Env describes the environment in which an endpoint runs.
type Env struct {
	// Endpoint is the name of the receive location or send port.
	Endpoint string
	// FormerNames lists the previous names of a receive location, oldest first. Anything the
	// adapter marked at the source under one of these names, such as a claimed file, belongs to
	// this location. For a send port, it lists the removed ports with the same destination, in no
	// particular order; an earlier attempt may have used one of these names.
	FormerNames []string
	// Host and Node are the names of the endpoint's host and of the node that runs it.
	Host, Node string
	// Cluster is a unique cluster ID, even among clusters with the same name. It does not change
	// when the cluster is recovered from a partially lost ledger.
	Cluster string
	// Epoch is the fencing token of the current owner. Each later owner has a higher epoch; a
	// process restarted by the same owner keeps the same one. Epoch is 0 if the host runs on
	// every node.
	Epoch uint64
	// Ordered asks a source to keep its items in order: a polled source lists them in order, and a
	// pushed source delivers the next item only after the verdict on the previous one.
	Ordered bool
	// MaxInFlight is the maximum number of items or sends in flight.
	MaxInFlight int
	// Examining means that the endpoint is opened only for its [Examiner], and will not run.
	Examining bool
	// PollEvery is a receive location's poll interval, or 0 if it is polled at fixed times. The SDK
	// polls a [PolledSource] itself.
	PollEvery time.Duration
	// Cron means that a receive location is polled at fixed times, and paused in between.
	Cron bool
	// HoldsClaims means that the endpoint reads or writes the content of claim checks. The runtime finds
	// that content by the port's name property, and verifies it by checksum.
	HoldsClaims bool
	// MultiNode means that other nodes may run a send port, because its host can fail over or runs on
	// every member. A port with a required local path is reopened when this changes.
	MultiNode bool
	// GrantedDirectories lists the directories on the node that the endpoint may access. It must
	// not follow a link out of them. If the list is empty, access is not restricted. The SDK checks
	// the paths in the properties before each operation; the adapter must check paths below those.
	GrantedDirectories []string
	// Log writes to the node's log and adds the endpoint's name. Do not log secrets.
	Log *slog.Logger

	warn        func(code, text string)
	note        func(text string)
	changed     func()
	listeners   *atomic.Pointer[[]DeployedListener]
	reportError func(err error)
	reportFull  func(full bool)
	emit        func(*adapterpb.FromAdapter)
	metrics     *metricSet
	checkpoints *endpoint // nil outside a running receive location
}

// Warn raises an alert about an endpoint that works but needs an operator, such as one whose queue
// discards messages. The text must name the remedy. An empty text clears the alert.
//
// To report a past event, start the text with the event's time in RFC 3339, a colon and a space. An
// operator can then acknowledge the warning, and it raises an alert for at most 24 hours.
func (e Env) Warn(text string) { e.WarnAbout(reasons.Other, text) }

// WarnAbout is like Warn, but replaces or clears only the warning with the same code, such as
// "key-expires". A colon and a subject may follow the code, as in "queue:orders". An endpoint can
// have 32 warnings.
func (e Env) WarnAbout(code, text string) {
	if e.warn != nil {
		e.warn(code, text)
	}
}

// Note shows operators a notice about a healthy endpoint, such as a guarantee that this server
// cannot support. The notice stays in the status until the next call. Empty text clears it.
func (e Env) Note(text string) {
	if e.note != nil {
		e.note(text)
	}
}

// ReportError shows an error that stops progress and that no method returns, such as a failure of
// background work. The endpoint counts as failing, which raises an alert, until ReportError is
// called with nil. It is safe to call at any time from any goroutine.
func (e Env) ReportError(err error) {
	if e.reportError != nil {
		e.reportError(err)
	}
}

// Changed notifies the SDK that a polled source has new items. Use it with servers that push
// notifications. It triggers an immediate extra poll, unless the location is paused, backing
// off, or polled only at fixed times. It is safe to call at any time from any goroutine.
func (e Env) Changed() {
	if e.changed != nil {
		e.changed()
	}
}

// Receiver is the receiving side of an adapter. Create one with [Polled], [Pulled], [Pushed] or
// [PolledOrPushed].
type Receiver interface{ receiver() *receiverKind }

// Sender is the sending side of an adapter. Create one with [Sends].
type Sender interface{ sender() *senderKind }

// Option configures the receiving or sending side of an adapter.
type Option func(*options)

type options struct {
	exclusive, probes, onePart bool
	listens, responds          bool
	unlimitedRedelivery        bool
	suspendedAt                []string
	// interfaces names the interfaces that the properties implement.
	interfaces []string
}

// Exclusive declares that the protocol has no locking, so two handlers reading the same endpoint
// would receive duplicates. Such locations must run on clustered hosts, unless they meet
// [Reads].Competing. Without this option, a location may run on every node at the same time.
func Exclusive() Option { return func(o *options) { o.exclusive = true } }

// Probes declares that the adapter's sinks implement [Prober], at least in some configurations.
// The runtime must know this before it opens an endpoint. Without this option the runtime would
// never probe, so the SDK rejects an endpoint whose sink is an undeclared Prober.
func Probes() Option { return func(o *options) { o.probes = true } }

// OnePart declares that the adapter's sinks reject multipart messages. Users then see the
// conflict at deploy time rather than when the first email with an attachment arrives.
func OnePart() Option { return func(o *options) { o.onePart = true } }

// SuspendedAt tells operators where to find a suspended item, for example "in the folder
// {{directory}}, as {{item.key}}". {{NAME}} expands to the receive location's property NAME,
// which must not be a secret, and {{item.key}} expands to the item's key. Given several texts,
// the runtime uses the first one whose properties are all set.
func SuspendedAt(texts ...string) Option { return func(o *options) { o.suspendedAt = texts } }

// Polled returns the receiving side for a [PolledSource]. open opens the source for one endpoint.
func Polled[P any](open func(ctx context.Context, p P, env Env) (PolledSource, error), opts ...Option) Receiver {
	k := newReceiverKind[P](opts)
	k.openPolled = func(ctx context.Context, properties []byte, env Env) (PolledSource, error) {
		p, err := decodeSource[P](properties, env)
		if err != nil {
			return nil, Permanent(err)
		}
		return open(ctx, p, env)
	}
	return k
}

// Pushed returns the receiving side for a [PushedSource]. open opens the source for one endpoint.
func Pushed[P any](open func(ctx context.Context, p P, env Env) (PushedSource, error), opts ...Option) Receiver {
	k := newReceiverKind[P](opts)
	k.openPushed = func(ctx context.Context, properties []byte, env Env) (PushedSource, error) {
		p, err := decodeSource[P](properties, env)
		if err != nil {
			return nil, Permanent(err)
		}
		return open(ctx, p, env)
	}
	return k
}

// PolledOrPushed returns the receiving side for an adapter that has both kinds of source. pushes
// selects the kind for one endpoint.
func PolledOrPushed[P any](
	pushes func(p P) bool,
	openPolled func(ctx context.Context, p P, env Env) (PolledSource, error),
	openPushed func(ctx context.Context, p P, env Env) (PushedSource, error),
	opts ...Option,
) Receiver {
	k := Polled(openPolled, opts...).receiver()
	k.openPushed = Pushed(openPushed).receiver().openPushed
	k.pushes = func(properties []byte) bool {
		p, err := DecodeProperties[P](properties)
		return err == nil && pushes(p) // openPolled reports the error
	}
	return k
}

// Sends returns the sending side. open opens the sink for one endpoint.
func Sends[P any](open func(ctx context.Context, p P, env Env) (Sink, error), opts ...Option) Sender {
	k := newSenderKind[P](opts)
	k.open = func(ctx context.Context, properties []byte, env Env) (Sink, error) {
		p, err := DecodeProperties[P](properties)
		if err != nil {
			return nil, Permanent(err)
		}
		return open(ctx, p, env)
	}
	return k
}

// receiverKind and senderKind hold the functions of one side, with the properties type erased.
type receiverKind struct {
	options
	schema     func() ([]byte, error)
	check      func(properties []byte) error
	openPolled func(context.Context, []byte, Env) (PolledSource, error)
	openPushed func(context.Context, []byte, Env) (PushedSource, error)
	pushes     func(properties []byte) bool // nil unless openPolled and openPushed are both set

	unnamedRecords func(properties []byte) string
}

// isPushed reports whether the endpoint with these properties has a PushedSource.
func (k *receiverKind) isPushed(properties []byte) bool {
	if k.openPushed == nil {
		return false
	}
	return k.pushes == nil || k.pushes(properties)
}

type senderKind struct {
	options
	schema func() ([]byte, error)
	check  func(properties []byte) error
	open   func(context.Context, []byte, Env) (Sink, error)

	hasTimeout bool
}

func newReceiverKind[P any](opts []Option) *receiverKind {
	k := &receiverKind{check: checkProperties[P], unnamedRecords: unnamedRecords[P]}
	k.interfaces = implemented(new(P), propertyInterfaces)
	k.schema = sync.OnceValues(func() ([]byte, error) {
		schema, err := Schema[P]()
		return withFlag(schema, protocol.ListensKeyword, k.listens), err
	})
	for _, o := range opts {
		o(&k.options)
	}
	return k
}

func newSenderKind[P any](opts []Option) *senderKind {
	k := &senderKind{check: checkProperties[P], hasTimeout: hasTimeout[P]()}
	k.interfaces = implemented(new(P), propertyInterfaces)
	k.schema = sync.OnceValues(func() ([]byte, error) {
		schema, err := sendSchema[P](k.onePart)
		return withFlag(schema, protocol.RespondsKeyword, k.responds), err
	})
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
