package mq

import (
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
)

func sampleValues() []any {
	return []any{
		nil, true, int8(-1), int16(2), int32(3), int64(math.MinInt64), uint8(5), uint16(6), uint32(7), uint64(math.MaxUint64),
		float32(0.1), 1e300, math.Inf(-1), "", "text", "not \xff UTF-8", []byte{}, []byte("bytes"), []byte{0xff, 0},
		time.UnixMilli(1700000000123).UTC(), time.Unix(1700000000123, 0).UTC(), uuid.MustParse("019b4345-0000-7000-8000-000000000001"),
		Decimal{2, -12345}, Repeated{"a", []byte{0xff}}, []any{}, []any{"a"}, []int32{1, 2}, []string{"a"},
		map[string]any{"n": int8(1), "list": []any{nil, 1.5, map[any]any{int64(1): []byte("x")}}},
	}
}

// bridge passes a received message through the context to an outgoing one.
func bridge(t *testing.T, in *Message) (*Message, *sdk.Message) {
	t.Helper()
	m := &sdk.Message{ID: "new", Context: decode(in), Parts: []sdk.MessagePart{{ContentType: in.ContentType}}}
	out, err := encode(m, func(string) bool { return true })
	if err != nil {
		t.Fatal(err)
	}
	out.Body = in.Body
	return out, m
}

func TestHeaderValuesKeepTheirTypes(t *testing.T) {
	for _, value := range sampleValues() {
		out, _ := bridge(t, &Message{Headers: map[string]any{"h": value}, Annotations: map[string]any{"a": value}})
		if !reflect.DeepEqual(out.Headers["h"], value) || !reflect.DeepEqual(out.Annotations["a"], value) {
			t.Errorf("%#v became header %#v and annotation %#v", value, out.Headers["h"], out.Annotations["a"])
		}
		description, _ := TypeOf(value)
		if got := Typed("replaced!", description); Text(got) != "replaced!" {
			t.Errorf("replaced text of %#v became %#v", value, got)
		}
	}
}

func TestPropertiesSurviveABrokerThatLacksThem(t *testing.T) {
	priority, sequence := uint8(0), uint32(9)
	in := &Message{
		CorrelationID: "7", CorrelationType: "uint64", ReplyTo: "r", ContentEncoding: "gzip", Type: "t", Subject: "s", To: "to",
		AppID: "a", UserID: "u", GroupID: "g", ReplyToGroupID: "rg", GroupSequence: &sequence, Priority: &priority,
		Timestamp: time.UnixMilli(1).UTC(), ExpiresAt: time.UnixMilli(2).UTC(), TimeToLive: time.Minute, BodyKind: BodyNull,
		Headers: map[string]any{"amount": int64(5), "x-death": []any{}}, Annotations: map[string]any{"x-opt-a": "b"},
	}
	out, sent := bridge(t, in)
	plain := out.Fit(0)
	last, _ := bridge(t, plain)
	for _, f := range fields {
		if want := f.get(in); want == "" || f.get(plain) != "" || f.get(last) != want {
			t.Errorf("%s: sent %q, native %q, restored %q", f.name, want, f.get(plain), f.get(last))
		}
	}
	var dropped []string
	for _, d := range sent.Dropped() {
		dropped = append(dropped, d.Name)
	}
	if want := []string{"header x-death", "annotation x-opt-a", "type of header amount"}; !slices.Equal(dropped, want) {
		t.Errorf("dropped %q, want %q", dropped, want)
	}
}

func TestClaimIsNotLabeledAsTheRealBody(t *testing.T) {
	m := &Message{ContentType: claimType, ContentEncoding: "gzip", BodyKind: BodyValue, Body: []byte("{}")}
	claim := m.Fit(^Features(0))
	if context := decode(claim); claim.ContentEncoding != "" || claim.BodyKind != BodyBytes ||
		context["queue.content_encoding"] != "gzip" || context["queue.body_kind"] != "amqp_value" {
		t.Errorf("claim is %+v with context %v", claim, context)
	}
}

func FuzzTyped(f *testing.F) {
	for _, value := range sampleValues() {
		description, _ := TypeOf(value)
		f.Add(Text(value), description)
	}
	f.Add("", `["map",["list"],["null",""]]`)
	f.Add("", `["map",["null",""],["null",""]]`)
	f.Fuzz(func(t *testing.T, text, description string) {
		value := Typed(text, description)
		if _, ok := TypeOf(value); !ok {
			t.Errorf("%#v is not broker-neutral", value)
		}
	})
}
