package amqp10

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/Azure/go-amqp"
)

// An item's key includes a digest of its content, so a redelivery must encode identically.
func TestMapBodyIsEncodedDeterministically(t *testing.T) {
	inner := map[any]any{}
	for i := range int64(20) {
		inner[i] = fmt.Sprint(i)
	}
	m := &amqp.Message{Value: map[string]any{"a": nil, "b": []any{inner}, "c": []map[any]any{inner}}}
	_, first, err := bodyOf(m)
	if err != nil {
		t.Fatal(err)
	}
	if _, second, _ := bodyOf(m); !bytes.Equal(first, second) {
		t.Errorf("encoded as %x, then as %x", first, second)
	}
}

func TestArtemisPropertiesDoNotRoute(t *testing.T) {
	m := fromAMQP(&amqp.Message{ApplicationProperties: map[string]any{"_AMQ_ROUTE_TO": "q", "_AMQ_DUPL_ID": "d"}}, "a")
	dead := toAMQP(m)
	if p := dead.ApplicationProperties; p["_AMQ_ROUTE_TO"] != nil || p["_AMQ_DUPL_ID"] != nil {
		t.Errorf("the dead letter has %v", p)
	}
	if h := fromAMQP(dead, "dead").Headers; h["_AMQ_ROUTE_TO"] != "q" || h["_AMQ_DUPL_ID"] != "d" {
		t.Errorf("the resumed message has %v", h)
	}
}
