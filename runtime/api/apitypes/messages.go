package apitypes

import (
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
)

// Message describes a current message, or a past one if history was requested.
type Message struct {
	// ID is the same for every attempt and on all nodes. It is empty for a held item that has
	// not been read yet.
	ID       string `json:"id"`
	Location string `json:"location"`
	// Record is the message's record in the ledger. Former is true if no deployed location reads
	// the source anymore. Both are internal to the node.
	Record string `json:"-"`
	Former bool   `json:"-"`
	// Key is the adapter's name for this version of the item.
	Key string `json:"key"`
	// Name is a display name, such as the file name.
	Name string `json:"name"`
	// From and Subject are the properties ADAPTER.from and ADAPTER.subject of a message that has a
	// sender, such as an email.
	From    string `json:"from,omitempty"`
	Subject string `json:"subject,omitempty"`
	// SenderReceipt describes the latest receipt that the sender is known to have been sent, such as an AS2 MDN.
	SenderReceipt string `json:"sender_receipt,omitempty"`
	// State is one of MessageStates.
	State string `json:"state"`
	// Outcome is one of Outcomes. It is omitted while the message is unfinished, or waits in a batch.
	Outcome string `json:"outcome,omitempty"`
	// WhyUnknown explains an unknown outcome, for display. It is set only for a single message.
	WhyUnknown string `json:"why_unknown,omitempty"`
	// Ports has the outcome and the receipts at each send port, in name order.
	Ports []PortOutcome `json:"ports,omitempty"`
	// Parts describes the content as it was received: first the body, and then up to 31 attachments.
	Parts []Checksum `json:"parts,omitempty"`
	// Batch is the ID of the batch that this message delivers. A search for it finds the batch's members.
	Batch string `json:"batch,omitempty"`
	// Matched has the field in which each word of a search was found. It is set only in a list.
	Matched []Match `json:"matched,omitempty"`
	// Node is delivering the message, or was the last to do so. It is empty if delivery has not
	// started.
	Node string `json:"node"`
	// Size is the content length in bytes; 0 if unknown.
	Size int64 `json:"size"`
	// Delivered lists the send ports that have confirmed the message. Pending lists the others.
	Pending   []string `json:"pending"`
	Delivered []string `json:"delivered"`
	// Reason says why the message is suspended or held.
	Reason string `json:"reason"`
	// ReasonCode identifies why the message is suspended, and ReasonSubject names the port, step or node
	// that it refers to, if any.
	ReasonCode    string `json:"reason_code,omitempty"`
	ReasonSubject string `json:"reason_subject,omitempty"`
	// Cause is equal for messages that are suspended with the same code at the same port or node, or
	// else at the same step and location. Locations that are repeated for a table count as one.
	Cause string `json:"cause,omitempty"`
	// Gone is true if a suspended message's item has left its source.
	Gone bool `json:"gone,omitempty"`
	// Split is true if the message's parts were sent in its place. They have the receipts.
	Split bool `json:"split,omitempty"`
	// OpenPart is true for an unfinished part of an item. It is internal to the node.
	OpenPart bool `json:"-"`
	// Since is when the message entered its current state or, if that is unknown, the time of
	// the first attempt.
	Since time.Time `json:"since"`
	// Received is when the item was read. Settled is when the source confirmed its removal. Each
	// is nil if it is unknown or has not happened yet.
	Received *time.Time `json:"received,omitempty"`
	Settled  *time.Time `json:"settled,omitempty"`
	// Waits has an entry for each port at which the message is queued. It is omitted if the node
	// that delivers the message does not respond.
	Waits []Wait `json:"waits,omitempty"`
	// Attempts are the latest failed attempts, the newest last.
	Attempts []Attempt `json:"attempts"`
	// Notices report possible duplicates, replaced files and inferred deliveries.
	Notices []Notice `json:"notices,omitempty"`
	// ResendOf is the ID of the message that this one is a resent copy of.
	ResendOf string `json:"resend_of,omitempty"`
	// Replaces is the ID of the message that this one corrects, and ReplacedBy is the ID of its own
	// correction, which is returned only for a single message. In the state not-sent, ReplacedBy is the
	// message that the item became when it was received again.
	Replaces   string `json:"replaces,omitempty"`
	ReplacedBy string `json:"replaced_by,omitempty"`
	// Copies has the latest 20 resent copies and the correction, and CreatedBy is the user who has created this
	// message as such a copy. Both are returned only for a single message.
	Copies    []Copy `json:"copies,omitempty"`
	CreatedBy string `json:"created_by,omitempty"`
	// Overtaken means that the message is suspended, and a newer version of its record or a later batch has
	// gone ahead of it. Resuming it may overwrite newer data. Later batches do not contain an overtaken
	// batch's messages, so discarding that batch loses them.
	Overtaken bool `json:"overtaken,omitempty"`
	// Where describes where the content is stored, for display.
	Where string `json:"where,omitempty"`
	// Context holds the message's properties and History its steps, oldest first. Both are
	// returned only for a single message, and only to the extent that the location's track
	// setting records them.
	Context map[string]string `json:"context,omitempty"`
	History []Step            `json:"history,omitempty"`
	// ReceivedContext is Context without what steps have set. It is internal to the node.
	ReceivedContext map[string]string `json:"-"`
	// VersionOf identifies the file, row or key that the message is a version of. It is internal to the node.
	VersionOf string `json:"-"`
	// Journey has the steps of all messages that calls or embedded queues connect to this one, each
	// message after the one that caused it. It covers up to 50 messages, and the first 10 parts of a split
	// response. It is set only for a single message that has such a connection.
	Journey []Step `json:"journey,omitempty"`
	// QueuedAs is the ID of the message that a port put into the embedded queue from which this one was
	// picked up. It is set only with Journey.
	QueuedAs string `json:"queued_as,omitempty"`
}

// SizeIn returns the size in a message's context, and whether there is one.
func SizeIn(context map[string]string) (size int64, known bool) {
	text, _ := itemcontext.Find(context, "size")
	size, err := strconv.ParseInt(text, 10, 64)
	if err != nil || size < 0 {
		return 0, false
	}
	return size, true
}

// Summarize removes the context and history, which lists omit, and keeps the sender and subject.
func (m *Message) Summarize() {
	m.Identify()
	m.Context, m.ReceivedContext, m.History = nil, nil, nil
}

// Identify sets From and Subject from the context, if the message has a sender.
func (m *Message) Identify() {
	if from, ok := itemcontext.Find(m.Context, "from"); ok {
		m.From = from
		m.Subject, _ = itemcontext.Find(m.Context, "subject")
	}
}

// ResendRequest is the body of POST /v1/messages/{id}/resend.
type ResendRequest struct {
	// Port is the send port for the new message. Default: the location's current ports or routes.
	Port string `json:"port,omitempty"`
	// IfResends makes the request safe to repeat. If it is set, the request fails with status 409
	// unless the message has been resent exactly this many times.
	IfResends *int64 `json:"if_resends,omitempty"`
}

// ResendReply identifies the message that a resend has started.
type ResendReply struct {
	// ID is the new message's ID, and Original is the ID of the message that it was copied from.
	ID       string `json:"id"`
	Original string `json:"original"`
	// Summary describes the result in one sentence.
	Summary string `json:"summary"`
	// Warning says if the copy can overwrite a newer version. A conditional request gets none,
	// because its preview has the warning.
	Warning string `json:"warning,omitempty"`
}

// Copy is a message that was created by resending or correcting another.
type Copy struct {
	ID        string `json:"id"`
	Corrected bool   `json:"corrected,omitempty"`
	// By is the user who has created it; empty if that is not recorded.
	By string `json:"by,omitempty"`
	// Status is its outcome, or its state until it has one; empty if it has no history.
	Status string `json:"status,omitempty"`
}
