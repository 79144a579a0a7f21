package apitypes

import (
	"strconv"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
)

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
	m.Context, m.History = nil, nil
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
}

// ResendReply identifies the message that a resend has started.
type ResendReply struct {
	// ID is the new message's ID, and Original is the ID of the message that it was copied from.
	ID       string `json:"id"`
	Original string `json:"original"`
	// Summary describes the result in one sentence.
	Summary string `json:"summary"`
}
