package sdk

import (
	"context"
	"errors"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// BatchStager is a [StagingSink] whose messages can share their evidence of publication. If a staged
// message is missing and its batch's marker is still there, the message was published.
//
// The runtime forms batches from the messages that are in flight together. It commits a marker's ID
// before it calls Mark, passes it to Stage and Publish as [Message.Marker], and calls Unmark after the
// batch's last message. It takes a message out of its batch before it calls Abort. Each method has a
// timeout of one minute.
//
// Deprecated: For Fairlead's own use.
type BatchStager interface {
	StagingSink
	// SharesMarkers reports whether this endpoint, as configured, supports the other methods. It is
	// called once, after opening.
	SharesMarkers() bool
	// Mark creates a marker. It is called once, before any message is staged with the marker. A
	// cleanup that removes abandoned staged messages must remove the marker too, or they would
	// appear to be published. After an error, the batch's messages are staged without a marker.
	Mark(ctx context.Context, marker string) error
	// Published reports whether the marker shows that a message was published. It never publishes.
	Published(ctx context.Context, marker, receipt string) (bool, error)
	// Unmark removes a marker, which may not exist. receipt identifies a message of the batch, or is "".
	Unmark(ctx context.Context, marker, receipt string) error
}

// Marker returns the ID of the marker of the message's batch, a UUIDv7, or "" if it has none.
func (m *Message) Marker() string { return m.marker }

// SetMarker is for tests that call a [BatchStager] directly.
//
// Deprecated: For Fairlead's own use.
func (m *Message) SetMarker(id string) { m.marker = id }

func (s *session) mark(m *adapterpb.Mark) {
	s.resolve(m, "mark", settleTimeout, func(ctx context.Context, sink StagingSink, answer *adapterpb.Resolved) error {
		batches, ok := sink.(BatchStager)
		switch {
		case !ok:
			return Permanent(errors.New("the port does not support batch markers"))
		case m.GetAction() == adapterpb.Mark_CREATE:
			return batches.Mark(ctx, m.GetMarker())
		case m.GetAction() == adapterpb.Mark_REMOVE:
			return batches.Unmark(ctx, m.GetMarker(), m.GetReceipt())
		}
		published, err := batches.Published(ctx, m.GetMarker(), m.GetReceipt())
		answer.Arrival = adapterpb.Arrival_ARRIVAL_UNKNOWN
		if published {
			answer.Arrival = adapterpb.Arrival_ARRIVAL_ARRIVED
		}
		return err
	})
}
