package amqp10

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

const (
	// headerUnreadable has the reason why a message could not be decoded. The body of its dead letter
	// is the whole encoded message, which a resume must not deliver as content.
	headerUnreadable = "Fairlead-Unreadable"

	// Artemis's core client sets these properties when it compresses a large message.
	artemisCompressed, artemisSize = "_AMQ_LARGE_COMPRESSED", "_AMQ_LARGE_SIZE"
)

// received converts a message that a link has returned.
func received(m *amqp.Message, address string) *mq.Message {
	err := openEnvelope(m)
	out := fromAMQP(m, address)
	out.Truncated = isTruncated(out)
	if err != nil {
		out.Headers[headerUnreadable] = err.Error()
		out.Body = nil // it includes the delivery count, and so would change the item's key
	}
	return out
}

var _ mq.Decoder = (*broker)(nil)

// Decode implements mq.Decoder.
func (b *broker) Decode(m *mq.Message) *mq.Message {
	out := *m
	isStructured := m.BodyKind == mq.BodyValue || m.BodyKind == mq.BodySequence
	switch {
	case m.Headers[headerUnreadable] != nil:
		out.Unfit = fmt.Errorf("%s; have the sender use strings instead of char and decimal values, and send the message again", mq.Text(m.Headers[headerUnreadable]))
	case m.Truncated:
		out.Unfit = errTruncated
	case m.BodyKind == mq.BodyText:
		out.TextToBytes()
	case isStructured && b.cfg.JSON:
		out.Body, out.Unfit = bodyAsJSON(m.Raw.(*amqp.Message))
		out.BodyKind = mq.BodyText
		out.ContentType = "application/json"
	}
	if m.Headers[artemisCompressed] != nil { // no longer true of the body
		out.Headers = maps.Clone(m.Headers)
		delete(out.Headers, artemisCompressed)
		delete(out.Headers, artemisSize)
	}
	return &out
}

var errTruncated = errors.New("the broker hands only the start of a compressed BytesMessage to an AMQP client, so the whole message goes to the broker's own dead-letter address, if it has one; " +
	"turn off compressLargeMessage in the sender's connection factory, and send the message again")

// isTruncated reports whether Artemis has decompressed a body, and cut it to its compressed length.
func isTruncated(m *mq.Message) bool {
	return m.Headers[artemisCompressed] == true && m.BodyKind == mq.BodyBytes && mq.Text(m.Headers[artemisSize]) != strconv.Itoa(len(m.Body))
}

// bodyAsJSON converts an AMQP value or sequence. Keys are sorted, so a redelivery has the same content.
func bodyAsJSON(m *amqp.Message) ([]byte, error) {
	body := m.Value
	if body == nil {
		body = slices.Concat(m.Sequence...)
	}
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	value, err := jsonValue(body)
	if err == nil {
		err = encoder.Encode(value)
	}
	if err != nil {
		return nil, fmt.Errorf("convert the body to JSON: %w; correct the sender, or remove body: json", err)
	}
	return bytes.TrimSuffix(out.Bytes(), []byte("\n")), nil
}

func jsonValue(value any) (_ any, err error) {
	switch value.(type) {
	case []byte, time.Time, amqp.UUID:
		return fromValue(value), nil
	}
	switch r := reflect.ValueOf(value); r.Kind() {
	case reflect.Struct:
		return nil, fmt.Errorf("JSON has no form for the AMQP type %s", r.Type().Name())
	case reflect.Slice:
		list := make([]any, r.Len())
		for i := range list {
			if list[i], err = jsonValue(r.Index(i).Interface()); err != nil {
				return nil, err
			}
		}
		return list, nil
	case reflect.Map:
		object := make(map[string]any, r.Len())
		for key, element := range r.Seq2() {
			name := mq.Text(key.Interface())
			if _, taken := object[name]; taken {
				return nil, fmt.Errorf("two keys of a map would both become %q", name)
			}
			if object[name], err = jsonValue(element.Interface()); err != nil {
				return nil, err
			}
		}
		return object, nil
	}
	return value, nil
}
