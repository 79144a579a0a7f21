package sdk

import (
	"context"
	"io"
	"iter"
	"time"
)

// Item describes an item at a source, without its content.
type Item struct {
	// Key identifies this version of the item. Two items with the same key are the same item, on
	// every node and across restarts. The source must be able to derive the key without reading
	// the content, for example from a file's path, size and time, or from an email's UIDL. The
	// SDK replaces a key longer than 1,024 bytes of UTF-8 with its hash.
	//
	// If a broker's message has nothing that identifies it, use "once:UUID#FINGERPRINT", with a
	// new UUIDv7 for each delivery by the broker and a hash of the content, and set [Delivery].Fresh.
	// The runtime then reports a redelivery that may be a duplicate. A [Queue] cannot use such keys.
	Key string
	// Record names the record that this item is a version of, such as a path, a row's key or a
	// message key. It is optional. The runtime delivers the versions of one record one at a time, and
	// different records in parallel. List versions oldest first. A [Queue] must return them in that
	// order, also on redelivery, and a [PushedSource] must wait for [Delivery].Offered between them.
	//
	// A listed item without a Record is identified by its path or name property, unless it is Mutable.
	// A source that cannot name its records can say why in validation, with a method on its properties:
	//
	//	func (receiveProperties) UnnamedRecords() string
	Record string
	// Context becomes the message's properties, such as "ftp.name".
	Context map[string]string
	// Size is the size in bytes, or -1 if it is unknown before reading. If the content has a
	// different size, the read is retried later; SizeIs controls this check. Small pushed items
	// are sent inline with their offer. If such an item turns out to be much larger than Size,
	// the location disables this optimization.
	Size int64
	// SizeIs indicates how reliable Size is.
	SizeIs SizeKind
	// Kept means that the source keeps the item after the delivery ("leave on server"). Such an
	// item is never settled, and counts as delivered for as long as it is listed.
	Kept bool
	// Recurring means that the source gives a kept item a new Key from time to time, so that it
	// is delivered again. Otherwise, when most kept items get new keys together, the runtime
	// suspects a restored source and suspends those whose content was delivered before. With a
	// Record, list only the current version; an earlier Key that returns is then delivered again.
	Recurring bool
	// StableFor holds the item back until it has been listed with the same key and Version for
	// this long. If the key or version includes the size and time, this prevents picking up
	// files that are still being written. If it is 0, the item is picked up immediately.
	//
	// A new process does not know how old the items in its first listing are, so the whole
	// location waits until they are stable. Use a few seconds at most, or set WaitsAlone.
	StableFor time.Duration
	// WaitsAlone means that the wait for StableFor says nothing about other items. It then does not
	// delay a new process's first listing, and does not prolong a cron poll that began before the
	// item arrived. Context must have the item's path or name.
	WaitsAlone bool
	// Version must also stay unchanged during StableFor. Use it if the key is the same for all
	// versions of an item. It has no other effect.
	Version string
	// Pending means that the item waits for something other than StableFor, such as a done file.
	// It is treated as unlisted, so report it through [Omitter]. In an ordered location it blocks
	// the items behind it, as does an item that StableFor holds back.
	Pending bool
	// Unopened marks a container, such as an email with several parts, that the adapter has not
	// unpacked yet. The container itself is not picked up, and the source is listed again
	// immediately. The key of each contained item must be the container's key, a slash, and a
	// suffix without slashes. The runtime then keeps the delivery state of contained items until
	// they are listed.
	Unopened bool
	// Mutable means that the content can change under the same Key, as a row's does. Open must set
	// [Content].Digest. Settle must atomically compare the item with Digest, and return [Gone] if it
	// differs. Once Settle has returned nil or Gone, the same key is a new message.
	Mutable bool
	// Arrived is when the item reached the source. It is optional, and defaults to the modified or
	// timestamp property. After a restore, an item that arrived later than the old cluster stopped is
	// new, and the others are in doubt.
	Arrived time.Time
	// StableID derives the message ID from Arrived and Key, so that a restore does not change it.
	// Neither may ever change, and no other item may have both.
	StableID bool
	// Restored means that the item came back with a backup of the cluster, as those on the embedded
	// queue servers do. It is in doubt, because it may have been delivered since.
	Restored bool
	// Rewound is when the consumer's position was last reset at the broker, by this node's clock. It is
	// optional, and only for pushed items. A settled item that was picked up before then is delivered
	// again, as a new message, instead of counting as a redelivery.
	Rewound time.Time
	// Digest is set by the SDK for Settle. It identifies the delivered version of a mutable item.
	Digest Digest
	// Dropped lists the parts and properties of the item that the message does not contain.
	Dropped []Dropped
	// Handle is for the adapter's own use. It stays in the process, and is passed to Open and
	// Settle.
	Handle any
}

// PagedSource is a [PolledSource] that lists a backlog over several polls. After a restore, the runtime
// needs to know where the backlog ends, because the old cluster may have delivered all of it.
type PagedSource interface {
	// HasMore reports whether the latest List stopped before the end of the backlog.
	HasMore() bool
}

// PolledSource is a source that lists its items.
//
// List is never called concurrently with itself. Open and Settle may be called concurrently
// with each other and with List, for different items, up to the endpoint's max_in_flight. A
// source with a single connection must serialize the calls itself.
type PolledSource interface {
	// List returns all items at the source, including those listed before. It must return either
	// a complete list or an error, because a missing item is treated as removed; see also
	// [ErrTruncated]. List is called when the handler starts, on the location's schedule, on
	// demand, and when a held-back item may be stable. The timeout is five minutes.
	//
	// After an error, the SDK reports it and backs off from one second up to one minute, or up
	// to the poll interval if that is longer. Errors never disable the location. [Busy] does not
	// count as a failure: return it rather than wait a long time for a free connection.
	List(ctx context.Context) ([]Item, error)

	// Open reads an item returned by List. An error from Open, a part's reader or Content.Close
	// means that the content is incomplete, and all of it is discarded. After a retryable error
	// the item is read again later; [Permanent] suspends the item, [Gone] drops it, and
	// [Disconnected] makes the location back off.
	//
	// The context covers the whole read, through Content.Close. It is canceled after one hour,
	// or after two minutes without data; readers must then return.
	Open(ctx context.Context, item Item) (*Content, error)

	// Settle removes, moves or marks an item whose message has been delivered to every port. It
	// returns nil only when the source has confirmed that. If the protocol allows, it checks
	// the item before deleting it, and returns [Gone] if the item is no longer the one that was
	// read.
	//
	// [Busy] means that the item can only be settled together with others that have not been
	// delivered yet. It is retried after the next listing, and all of those items may disappear
	// when the last one is settled. Other errors are retried with backoff until Settle succeeds
	// or the handler drains. An item that is listed again after Settle, with the same key and
	// content, is not delivered again and raises an alert. After a change of owner, Settle is
	// called without Open for listed items that a previous owner delivered. The timeout is one
	// minute.
	Settle(ctx context.Context, item Item) error

	// Close releases the source's resources. It is called once, after all other methods. The
	// process may keep running and open the location again.
	Close() error
}

// Batcher is a PolledSource that commits settles in batches. POP3, for example, deletes messages
// only when the session ends. A successful Settle counts only once the following Flush returns
// nil. If Flush fails, the SDK lists the source again and settles the items that are still
// there.
//
// Flush is called as soon as no item is being read or settled, and otherwise after two seconds
// or 64 settled items. It is called at least once for each poll in which an item was settled,
// and never concurrently with another method of the source. The timeout is one minute.
type Batcher interface {
	PolledSource
	Flush(ctx context.Context) error
}

// Content is the content of an item. Its parts are read in order, the body first.
type Content struct {
	// Context is added to the item's context. It is for properties that are known only after
	// opening.
	Context map[string]string
	// Digest identifies this version of a mutable item. If it is set, Context replaces the item's
	// context, which may describe an earlier version.
	Digest Digest
	// Unversioned means that another Digest need not be an edit, so no port gets the item twice because
	// of it. Settle may then report the difference instead of returning [Gone].
	Unversioned bool
	// Dropped is added to the item's Dropped. It is read after Close, so Parts may append to it.
	Dropped []Dropped
	// Parts yields the parts. A part's reader is not used after the next part was requested. An
	// error aborts the read.
	Parts iter.Seq2[Part, error]
	// Close finishes the read. It is called exactly once, and early if the read fails. If all
	// parts were read, any error other than ErrGivenOnce means that they were incomplete.
	Close func() error

	// single means that there is one part, which can be sent while it is being read.
	single bool
}

// Part is one part of an item's content.
type Part struct {
	Name        string
	ContentType string
	Reader      io.Reader
}

// Body returns content with a single part. Large content of known size may be sent while it is
// still being read.
func Body(r io.ReadCloser) *Content {
	return &Content{
		Parts: func(yield func(Part, error) bool) { yield(Part{Reader: r}, nil) },
		Close: r.Close, single: true,
	}
}

// PushedSource is a source that receives its items, such as a listener, and runs its own
// goroutines. For a broker, [Queue] is simpler.
type PushedSource interface {
	// Run receives items until ctx is done and calls deliver for each one, from any number of
	// goroutines. deliver blocks while max_in_flight items are in flight.
	//
	// ctx is canceled when a drain or pause begins, and Run may then return before its
	// deliveries do. After a pause, Run is called again, possibly while earlier deliveries are
	// still in flight. If Run returns before ctx is done, with or without an error, the SDK
	// backs off and calls it again. It first waits up to ten seconds for outstanding deliveries;
	// those still waiting for their destination continue.
	//
	// If the items must stay in order (see Env.Ordered), deliver admits one item at a time.
	Run(ctx context.Context, deliver Deliver) error

	// Close releases the source's resources. It is called once, after Run has returned.
	Close() error
}

// Recaller is a PushedSource that can find its suspended items again, in a dead-letter queue or
// at their original location.
type Recaller interface {
	PushedSource
	// Recall finds the suspended item with this key and returns it as if the source had just
	// received it, with the same key and content. Settling it with [Delivered] removes it from
	// where it is kept; [Suspended] and [Retry] leave it there.
	//
	// [Gone] means that the item no longer exists. After [Permanent], the runtime leaves the
	// item suspended; after any other error it retries. Recall may be called concurrently with
	// Run, during a pause, and for up to max_in_flight items at a time. The timeout is one
	// minute.
	//
	// Items with keys longer than 1,024 bytes cannot be recalled, because only the key's hash is
	// stored.
	Recall(ctx context.Context, key string) (Delivery, error)
}

// Deliver passes an item to the runtime and returns when the item is settled. An error means
// that the item was not settled and the broker must redeliver it. Deliver returns early when ctx
// is done, so cancel ctx when the broker reclaims the item. Delivering a key that is already in
// flight fails.
type Deliver func(ctx context.Context, d Delivery) (Verdict, error)

// Delivery is an item of a [Queue] or [PushedSource], with the functions to read and settle it.
type Delivery struct {
	Item Item
	// Open reads the content, like PolledSource.Open. It is called at most once, and not at all
	// if the item has been delivered before. For a small item it may be called before the
	// runtime has requested the content.
	Open func(ctx context.Context) (*Content, error)
	// Settle passes the verdict to the broker and returns nil only when the broker has confirmed
	// it. It is called at most once: after an error, the broker must redeliver the item. The
	// timeout is one minute. For a suspension, the context carries the [Reason].
	Settle func(ctx context.Context, v Verdict) error
	// Offered is optional, and only for [Deliver], which calls it once no later item can reach the
	// runtime first. It is not called if Deliver fails before that. It must not block.
	Offered func()

	// Body and Acknowledge are used only by [StartDelivery]. Body is the complete content, in
	// memory; see [InlinePart]. Acknowledge is a non-blocking Settle with [Delivered]. It must
	// call done exactly once, from any goroutine, with the result that Settle would return, and
	// must enforce its own timeout. If it would block, it does nothing and returns false, and
	// the SDK calls Settle.
	Body        *MessagePart
	Acknowledge func(done func(error)) (started bool)

	// FormerKey is the key that earlier versions of the adapter gave the item, if it differs. It
	// keeps an item that is in flight during an upgrade from being duplicated; see [UseFormerKey].
	//
	// Deprecated: For Fairlead's own use.
	FormerKey string
	// Fresh means that the source has never handed out this item before, so it is not a
	// redelivery, and any delivery state under FormerKey belongs to another item.
	Fresh bool

	request *request // set by Intake.Submit
}

// reasonKey is the context key of the reason for a verdict.
type reasonKey struct{}

// Reason returns why an item is suspended, from the context of [Delivery].Settle. It may be empty.
func Reason(ctx context.Context) string {
	reason, _ := ctx.Value(reasonKey{}).(string)
	return reason
}

// Verdict is the runtime's decision about an item.
type Verdict int

const (
	// Delivered means that every port has the message: acknowledge it.
	Delivered Verdict = iota + 1
	// Suspended means that the message will not be delivered: dead-letter it or set it aside.
	Suspended
	// Retry means that the message cannot be delivered now: return it to the broker for redelivery.
	Retry
	// UseFormerKey means that the item is known by its [Delivery].FormerKey: keep it, and deliver it
	// again with that as its Key and no FormerKey. Other deliveries never get this verdict.
	//
	// Deprecated: For Fairlead's own use.
	UseFormerKey
)
