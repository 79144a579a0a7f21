package servers

import (
	"encoding/base64"
	"fmt"
)

// JMSKind is the class of a JMS message.
type JMSKind string

// The kinds of message.
const (
	TextMessage   JMSKind = "text"
	BytesMessage  JMSKind = "bytes"
	MapMessage    JMSKind = "map"
	StreamMessage JMSKind = "stream"
	ObjectMessage JMSKind = "object" // a serialized String, in Text
	EmptyMessage  JMSKind = "empty"
)

// JMSMessage is a message as a JMS application sees it.
type JMSMessage struct {
	// Kind selects the field that holds the body. The default is TextMessage.
	Kind   JMSKind `json:",omitempty"`
	Text   string
	Bytes  []byte               `json:",omitempty"`
	Map    map[string]JavaValue `json:",omitempty"`
	Stream []JavaValue          `json:",omitempty"`

	Properties                   map[string]JavaValue `json:",omitempty"`
	CorrelationID, Type, ReplyTo string               `json:",omitempty"`

	// WithoutID asks the provider to send no message ID.
	WithoutID bool

	// These are set only in received messages. Expiration is in Unix milliseconds.
	ID         string
	Priority   int
	Expiration int64
}

// Body returns the content of a text, bytes or object message.
func (m JMSMessage) Body() string { return m.Text + string(m.Bytes) }

// JavaValue is a value's Java class and its string form, such as Character and A.
type JavaValue struct{ Type, Text string }

// Java converts a Go value. Write a JavaValue for a Character, Byte, Short or Float.
func Java(value any) JavaValue {
	text := fmt.Sprint(value)
	switch value := value.(type) {
	case nil:
		return JavaValue{Type: "null"}
	case string:
		return JavaValue{"String", text}
	case bool:
		return JavaValue{"Boolean", text}
	case int:
		return JavaValue{"Integer", text}
	case int64:
		return JavaValue{"Long", text}
	case float64:
		return JavaValue{"Double", text}
	case []byte:
		return JavaValue{"byte[]", base64.StdEncoding.EncodeToString(value)}
	}
	panic(fmt.Sprintf("no Java type for %T", value))
}
