package api

import "github.com/fairlead-io/fairlead/internal/itemcontext"

// Summarize removes the context and history, which lists omit, and keeps the sender and subject.
func (m *Message) Summarize() {
	m.identify()
	m.Context, m.History = nil, nil
}

// identify sets From and Subject from the context, if the message has a sender.
func (m *Message) identify() {
	if from, ok := itemcontext.Find(m.Context, "from"); ok {
		m.From = from
		m.Subject, _ = itemcontext.Find(m.Context, "subject")
	}
}
