package sdk

import (
	"context"
	"io"
	"iter"
	"time"
)

// Item is an item of a source before its content is read.
type Item struct {
	// Key identifies this version of the item. Two items with the same key are the same item,
	// on every node and after every restart. The source must know the key without reading the
	// content, such as a file's path, size and time, or a mail's UIDL. A key has at most 1,024
	// bytes of UTF-8; the SDK replaces a longer one by its hash.
	Key string
	// Context becomes the message's properties, such as "ftp.name".
	Context map[string]string
	// Size is the size in bytes, or -1 if it is unknown before reading. If the content has
	// another size, it is read again later; SizeIs controls this comparison. The content of
	// small pushed items is sent together with their offer. If the parts of such an item are
	// much larger than Size, the location gives up this faster way.
	Size int64
	// SizeIs says how reliable Size is.
	SizeIs SizeKind
	// Kept means that the source keeps the item after the delivery ("leave on server"). Such an
	// item is never settled, and counts as delivered for as long as it is listed.
	Kept bool
	// Recurring means that the source gives a kept item a new Key from time to time, so that it
	// is delivered again. Otherwise, when most kept items get new keys at once, the runtime
	// suspects a restored source and suspends those whose content was delivered before.
	Recurring bool
	// StableFor holds the item back until it has been listed with the same key and Version for
	// this long. If the key or the version contains size and time, this protects against files
	// that are still being written. 0: the item is taken at once.
	//
	// A new process does not know how long its first items have been there. The whole location
	// waits until those with a StableFor are stable, so use a few seconds at most.
	StableFor time.Duration
	// Version must also stay the same while StableFor passes. It is for sources whose keys are
	// the same for all versions of an item, and has no other effect.
	Version string
	// Unopened means that the item contains further items, such as the parts of a mail, which
	// the adapter has not examined yet. The item itself is not taken, and the source is listed
	// again at once. The key of a contained item must be this item's key, a slash, and a text
	// without slashes: the fates of contained items are kept until these items are listed.
	Unopened bool
	// Handle is for the adapter's own use. It stays in the process, and is passed to Open and
	// Settle.
	Handle any
}

// PolledSource is a source that lists its items.
//
// List is never called concurrently with itself. Open and Settle may be called concurrently
// with each other and with List, for different items, up to the endpoint's max_in_flight. A
// source with a single connection must serialize the calls itself.
type PolledSource interface {
	// List returns all items of the source, including those that were listed before. The list
	// must be complete, or List must fail: an item that is missing counts as gone. List is
	// called when the handler starts, at each interval of the location's schedule, on demand,
	// and when a held back item may be stable. The context lasts 5 minutes.
	//
	// After an error the SDK backs off (from 1 s to 1 min, or to the interval if that is
	// longer) and reports the error. No error disables the location. [Busy] does not count as a
	// failure: return it instead of waiting long for a free connection.
	List(ctx context.Context) ([]Item, error)

	// Open reads an item that List returned. An error of Open, of a part's reader or of
	// Content.Close means that the content is incomplete, and nothing of it is used. After a
	// retryable error the item is read again later; [Permanent] suspends the item, [Gone] drops
	// it, and [Disconnected] backs off the location.
	//
	// The context covers the reading up to the end of Content.Close. It ends after an hour, or
	// when no byte was read for 2 minutes; readers must return then.
	Open(ctx context.Context, item Item) (*Content, error)

	// Settle removes, moves or marks an item whose message has been delivered to every port. It
	// returns nil only when the source has confirmed that. If the protocol allows, it checks
	// the item before deleting it, and returns [Gone] if the item is no longer the one that was
	// read.
	//
	// [Busy] means that the item can only be settled together with others that are not
	// delivered yet. It is then settled again after the next listing; when the last of these
	// items is settled, all of them may disappear. After other errors Settle is called again
	// with growing pauses, until it succeeds or the handler drains. After a change of owner,
	// Settle is called without Open for listed items that an earlier owner delivered. The
	// context lasts a minute.
	Settle(ctx context.Context, item Item) error

	// Close releases the source's resources. It is called once, after all other methods. The
	// process may keep running and open the location again.
	Close() error
}

// Batcher is a PolledSource whose settled items count only after a common end, such as POP3,
// which deletes mails at the end of the session. Flush makes that end: the results of Settle
// count only when the following Flush returns nil. After an error of Flush, the SDK lists the
// source again, and settles those of the items that are still there.
//
// Flush is called as soon as no item is being read or settled, and otherwise after 2 seconds or
// 64 settled items. It is called at least once for each poll in which an item was settled, and
// never concurrently with another method of the source. The context lasts a minute.
type Batcher interface {
	PolledSource
	Flush(ctx context.Context) error
}

// Content is the content of an item. Its parts are read in order, the body first.
type Content struct {
	// Context is added to the item's context. It is for properties that are known only after
	// opening.
	Context map[string]string
	// Parts yields the parts. A part's reader is not used after the next part was requested. An
	// error ends the reading.
	Parts iter.Seq2[Part, error]
	// Close ends the reading. It is called exactly once, early if the reading has failed. If
	// all parts were read, an error means that they were incomplete, except for ErrGivenOnce.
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

// PushedSource is a source that receives its items, such as a queue's consumer.
type PushedSource interface {
	// Run receives items until ctx ends, and calls deliver for each of them, from any number of
	// goroutines. deliver blocks while max_in_flight items are under way. ctx ends on drain,
	// and when the location is paused. Run may then return before its deliveries do. After a
	// pause Run is called again, possibly while earlier deliveries continue. If Run returns
	// before ctx has ended, with or without an error, the SDK backs off and calls Run again. It
	// first waits for the deliveries, but only 10 seconds: some may wait for their destination.
	//
	// If the items must stay in order (see Env.Ordered), deliver admits one item at a time.
	Run(ctx context.Context, deliver Deliver) error

	// Close releases the source's resources. It is called once, after Run has returned.
	Close() error
}

// Recaller is a PushedSource that can find its suspended items again, in a dead-letter queue or
// where they were.
type Recaller interface {
	PushedSource
	// Recall finds the suspended item with this key, and returns it for delivery as if the
	// source had just received it, with the same key and content. Settling the item with
	// [Delivered] removes it from where it is kept; with [Suspended] or [Retry] it stays there.
	//
	// [Gone] means that the item is no longer there. After [Permanent], the runtime leaves the
	// item aside; after any other error it calls Recall again. Recall may be called
	// concurrently with Run, during a pause, and for several items at once, up to
	// max_in_flight. The context lasts a minute.
	//
	// Items whose key has more than 1,024 bytes cannot be recalled, because only the hash of
	// their key is known.
	Recall(ctx context.Context, key string) (Delivery, error)
}

// Deliver passes an item to the runtime, and returns when the item is settled. An error means
// that the item was not settled, and that the broker must offer it again. Deliver returns early
// when ctx ends, so end ctx when the broker has taken the item back. Concurrent deliveries of
// the same key are not allowed: the second one fails.
type Deliver func(ctx context.Context, d Delivery) (Verdict, error)

// Delivery is an item of a pushed source, with the functions to read and settle it.
type Delivery struct {
	Item Item
	// Open reads the content, like PolledSource.Open. It is called at most once, and not at all
	// if the item has been delivered before. For a small item it may be called before the
	// runtime has requested the content.
	Open func(ctx context.Context) (*Content, error)
	// Settle passes the verdict to the broker. It returns nil only when the broker has
	// confirmed. It is called at most once: after an error, the broker must offer the item
	// again. The context lasts a minute, and has the [Reason] of a suspension.
	Settle func(ctx context.Context, v Verdict) error

	// Body and Acknowledge are for [StartDelivery]. Body is the whole content, which the source has
	// in memory; see [InlinePart]. Acknowledge is Settle with [Delivered], but does not wait: it calls
	// done once with what Settle would return, from any goroutine, and bounds the time until then.
	// If it would have to wait, it does nothing and returns false, and the SDK calls Settle.
	Body        *MessagePart
	Acknowledge func(done func(error)) (started bool)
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
	// Suspended means that the message will not be delivered: dead-letter it, or leave it aside.
	Suspended
	// Retry means that the message cannot be delivered now: return it, so that the broker
	// offers it again.
	Retry
)
