package apitypes

import "time"

// JournalPage is a part of the journal, oldest first.
type JournalPage struct {
	Chunks []JournalChunk `json:"chunks"`
	// Next is the position at which to continue. It is never empty.
	Next string `json:"next"`
	// More is false if the page reaches the end of the journal.
	More bool `json:"more"`
}

// JournalChunk has about 1,000 records at most. Every node returns the same chunks for the same request.
type JournalChunk struct {
	// ID identifies the chunk. It is also the position that follows it.
	ID string `json:"id"`
	// Date is the day of its records in UTC, such as 2026-03-29. Records that were committed together have
	// the day of the first one.
	Date    string          `json:"date"`
	Records []JournalRecord `json:"records"`
}

// JournalRecord has a delivery, an event or a gap. Later versions may add other kinds.
type JournalRecord struct {
	// ID is unique, and the same on every node.
	ID       string           `json:"id"`
	At       time.Time        `json:"at"`
	Delivery *JournalDelivery `json:"delivery,omitempty"`
	Event    *Event           `json:"event,omitempty"`
	Gap      *JournalGap      `json:"gap,omitempty"`
	// CurrentLocation is the name that the location of a delivery or gap has now. It is internal to the node.
	CurrentLocation string `json:"-"`
}

// JournalDelivery is what became of a message at one port. It has the names of that time.
type JournalDelivery struct {
	Message  string `json:"message"`
	Name     string `json:"name,omitempty"`
	Location string `json:"location"`
	// Port is omitted if the message never had one.
	Port string `json:"port,omitempty"`
	// Outcome is one of Outcomes. It is "in batch" if the port added the message to a batch, which has records of its own.
	Outcome string `json:"outcome,omitempty"`
	// Received is when the message was received, and Content describes its body at that time.
	Received time.Time        `json:"received,omitzero"`
	Content  *Checksum        `json:"content,omitempty"`
	Receipt  *DeliveryReceipt `json:"receipt,omitempty"`
	// JoinedBatch is the ID of the batch to which the port added the message. CarriedBatch is that of the
	// batch that the message delivers.
	JoinedBatch  string `json:"joined_batch,omitempty"`
	CarriedBatch string `json:"carried_batch,omitempty"`
	// PartOf, ResendOf and Replaces are the IDs of the message that this one was split from, is a resent copy
	// of, or corrects. Result is the ID of the message that the port's response became.
	PartOf   string `json:"part_of,omitempty"`
	ResendOf string `json:"resend_of,omitempty"`
	Replaces string `json:"replaces,omitempty"`
	Result   string `json:"result,omitempty"`
	// AsFailed means that the port got the message as a failed_to port.
	AsFailed bool `json:"as_failed,omitempty"`
	// By identifies the operator who discarded, redirected or corrected the message, as in an event.
	By string `json:"by,omitempty"`
}

// JournalGap is a period of which the journal may lack records.
type JournalGap struct {
	// Cause is restore (which includes a recovery), skipped, at-least-once, untracked or earlier-release.
	Cause string `json:"cause"`
	// Location is set if the gap concerns only its deliveries.
	Location string `json:"location,omitempty"`
	// From is omitted if it is unknown.
	From time.Time `json:"from,omitzero"`
	To   time.Time `json:"to"`
}
