package apitypes

import (
	"strconv"

	"github.com/fairlead-io/fairlead/internal/itemcontext"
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
