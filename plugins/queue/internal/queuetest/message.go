package queuetest

import (
	"testing"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
)

// Message returns a message with one part.
func Message(id, content string) *sdk.Message {
	return &sdk.Message{ID: id, Parts: []sdk.MessagePart{sdk.InlinePart("", "", []byte(content))}}
}

// NewID returns a UUIDv7, like the message IDs of the runtime.
func NewID(t testing.TB) string {
	t.Helper()
	u, err := uuid.NewV7()
	if err != nil {
		t.Fatal(err)
	}
	return u.String()
}
