package natsjs

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// clockSlack is the maximum assumed clock skew between the broker and the node that created
	// an ID.
	clockSlack = 5 * time.Minute
	// scanTimeout limits a scan of a stream's headers.
	scanTimeout = time.Minute
	// scanIdle is how long the broker keeps the consumer of an abandoned scan.
	scanIdle = 30 * time.Second
)

// Find reports whether the message with this ID, which was created at made, is in the stream, and where.
//
// If the ID is younger than half the duplicate window and the stream has removed nothing since,
// a resend cannot create a duplicate. The broker remembers the ID, and after a restart it
// rebuilds its ID table from the stream. The other half of the window allows for the delay until
// the resend and for clock skew.
//
// Otherwise Find scans the stream's headers from the ID's timestamp. A match proves arrival. No
// match proves absence only if nothing has been removed since, whether by limits, by consumers
// (retention other than limits) or manually. In all other cases the result is Unknown.
func (b *Broker) Find(ctx context.Context, id string, made time.Time) (_ sdk.Arrival, place string, _ error) {
	c, stream, err := b.lookUp(ctx, b.cfg.Stream)
	if err != nil {
		return 0, "", err
	}
	info := stream.CachedInfo()
	if retained(info, made) {
		if withinWindow(info, made) || nothingSince(info, made) {
			return sdk.Absent, "", nil
		}
	}
	if info.Config.Retention != jetstream.LimitsPolicy {
		// With this retention policy, the scan would count as a consumer.
		return sdk.Unknown, "", nil
	}
	sequence, err := b.search(ctx, c, info, id, made)
	switch {
	case ctx.Err() != nil:
		return 0, "", ctx.Err()
	case errors.Is(err, context.DeadlineExceeded):
		b.env.Log.Warn("timed out searching the stream for a message", "stream", b.cfg.Stream, "id", id, "limit", scanTimeout)
		return sdk.Unknown, "", nil
	case err != nil:
		return 0, "", sdk.Disconnected(fmt.Errorf("search stream %q: %w", b.cfg.Stream, err))
	case sequence > 0:
		return sdk.Arrived, placeOf(b.cfg.Stream, strconv.FormatUint(sequence, 10)), nil
	}
	// Check again after the search, because the message may have been removed during the search.
	after, err := freshInfo(ctx, stream, b.cfg.Timeout)
	if err != nil {
		return 0, "", sdk.Disconnected(streamError(b.cfg.Stream, err))
	}
	if after.Created.Equal(info.Created) && retained(after, made) {
		return sdk.Absent, "", nil
	}
	return sdk.Unknown, "", nil
}

func freshInfo(ctx context.Context, stream jetstream.Stream, timeout time.Duration) (*jetstream.StreamInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	info, err := stream.Info(ctx)
	if err != nil {
		return nil, err
	}
	return info, checkLeader(info)
}

// withinWindow reports whether the broker would still deduplicate an ID created at made, with a
// safety margin. Age is measured on the broker's clock.
func withinWindow(info *jetstream.StreamInfo, made time.Time) bool {
	now := info.TimeStamp
	if now.IsZero() { // brokers before 2.10
		now = time.Now()
	}
	age := now.Sub(made)
	return age >= 0 && age < info.Config.Duplicates/2
}

// retained reports whether the stream still has every message stored since the creation of an ID.
func retained(info *jetstream.StreamInfo, made time.Time) bool {
	st := info.State
	since := made.Add(-clockSlack)
	switch {
	case info.Created.After(made):
		return false // an earlier stream with this name may have held it
	case st.Lost != nil:
		return false
	case st.LastSeq < firstEver(info):
		return true // the stream has never stored a message
	case st.Msgs == 0:
		return !st.LastTime.IsZero() && st.LastTime.Before(since)
	case st.Msgs != st.LastSeq-st.FirstSeq+1:
		return false // there are gaps
	}
	return st.FirstSeq == firstEver(info) || st.FirstTime.Before(since)
}

// nothingSince reports whether the stream has stored no message since the creation of an ID.
func nothingSince(info *jetstream.StreamInfo, made time.Time) bool {
	st := info.State
	return st.LastSeq < firstEver(info) || !st.LastTime.IsZero() && st.LastTime.Before(made.Add(-clockSlack))
}

// firstEver returns the sequence number at which the stream started.
func firstEver(info *jetstream.StreamInfo) uint64 { return max(1, info.Config.FirstSeq) }

// scan looks for the batch's messages, from the oldest ID's timestamp up to the batch's last
// sequence. It transfers only headers.
func (b *Broker) scan(ctx context.Context, c *conn, info *jetstream.StreamInfo, batch *searchBatch) error {
	ctx, cancel := context.WithTimeout(ctx, scanTimeout)
	defer cancel()
	from := batch.oldest.Add(-clockSlack)
	cfg := jetstream.OrderedConsumerConfig{
		DeliverPolicy:     jetstream.DeliverByStartTimePolicy,
		OptStartTime:      &from,
		HeadersOnly:       true,
		InactiveThreshold: scanIdle,
		MaxResetAttempts:  3,
	}
	if info.Config.SubjectTransform == nil && !b.cfg.Templated {
		// With a transform, the stored subject differs from the published one.
		cfg.FilterSubjects = []string{b.cfg.Subject}
	}
	consumer, err := c.js.OrderedConsumer(ctx, b.cfg.Stream, cfg)
	if err != nil {
		return err
	}
	if consumer.CachedInfo().NumPending == 0 {
		return nil
	}
	messages, err := consumer.Messages()
	if err != nil {
		return err
	}
	defer messages.Stop()
	for {
		msg, err := messages.Next(jetstream.NextContext(ctx))
		if err != nil {
			return err
		}
		meta, err := msg.Metadata()
		if err != nil {
			return err
		}
		if batch.markFound(msg.Headers().Get(jetstream.MsgIDHeader), meta.Sequence.Stream) {
			return nil
		}
		if meta.NumPending == 0 || meta.Sequence.Stream >= batch.last {
			return nil
		}
	}
}
