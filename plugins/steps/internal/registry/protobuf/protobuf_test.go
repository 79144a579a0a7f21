package protobuf

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

const shop = `syntax = "proto3";
package shop;
import "google/protobuf/any.proto";
import "google/protobuf/struct.proto";
import "google/protobuf/timestamp.proto";
import "common/money.proto";
message Order {
  message Line { int32 qty = 1; float weight = 2; }
  int64 order_id = 1;
  repeated Line lines = 2;
  optional string note = 3;
  google.protobuf.Timestamp at = 4;
  common.Money total = 5;
  google.protobuf.Any extra = 6;
  map<string, Line> by_name = 7;
  Order parent = 8;
  repeated uint32 codes = 9;
  google.protobuf.Struct free = 10;
  oneof payment { bool cash = 11; bytes token = 12; }
}
message Refund { int64 order_id = 1; }`

const fullOrder = `{"order_id":"9223372036854775807","lines":[{"qty":0,"weight":0.1}],"note":"","at":"2027-01-05T08:00:00.000000001Z",` +
	`"total":{"cents":"-5"},"extra":{"@type":"x/shop.Refund","order_id":"1"},"by_name":{"a":{"qty":-1,"weight":"NaN"}},"codes":[4294967295],` +
	`"free":{"a":[1.5]},"token":"AAo="}`

func compile(t testing.TB, text string) *Schema {
	t.Helper()
	s, err := Compile(context.Background(), text, func(path string) (string, bool) {
		return `syntax = "proto3"; package common; message Money { sint64 cents = 1; }`, path == "common/money.proto"
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func messageNamed(t testing.TB, s *Schema, name string) *Message {
	t.Helper()
	m, err := s.Message(name)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func decode(s *Schema, record []byte) ([]byte, error) {
	m, rest, err := s.MessageOf(record)
	if err != nil {
		return nil, err
	}
	return m.Decode(rest)
}

func TestValuesSurviveARoundTrip(t *testing.T) {
	source := compile(t, shop)
	file := protodesc.ToFileDescriptorProto(source.file)
	for _, f := range file.GetMessageType()[0].GetField() {
		f.JsonName = nil // as in Python's descriptors
	}
	descriptor, err := proto.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []*Schema{source, compile(t, base64.StdEncoding.EncodeToString(descriptor))} {
		record, err := messageNamed(t, s, "shop.Order").Encode(nil, []byte(fullOrder))
		if got, _ := decode(s, record); err != nil || string(got) != fullOrder {
			t.Errorf("got %s, %v", got, err)
		}
	}
}

func TestIndexesSelectTheMessageType(t *testing.T) {
	s := compile(t, shop)
	for name, want := range map[string]string{"shop.Order": "00", "shop.Refund": "0202", "shop.Order.Line": "040000"} {
		record, err := messageNamed(t, s, name).Encode(nil, []byte("{}"))
		if err != nil || hex.EncodeToString(record) != want {
			t.Fatalf("%s: got %x, %v, want %s", name, record, err, want)
		}
		if m, _, err := s.MessageOf(record); err != nil || m.Name() != name {
			t.Errorf("%s: got %v, %v", name, m, err)
		}
	}
}

func TestEncodeRefusesWhatWouldChange(t *testing.T) {
	order := messageNamed(t, compile(t, shop), "shop.Order")
	for text, want := range map[string]string{
		`{"lines":[{},{"qyt":1}]}`:                      "field lines[1].qyt: shop.Order.Line has no such field; did you mean qty?",
		`{"lines":[{"qty":2147483648}]}`:                "field lines[0].qty: invalid value",
		`{"lines":[{"qty":1.5}]}`:                       "field lines[0].qty: invalid value",
		`{"byName":{"a":{"weight":16777217}}}`:          `field byName["a"].weight: 16777217 would become`,
		`{"lines":[{"weight":"16777217"}]}`:             "field lines[0].weight: 16777217 would become",
		`{"free":{"id":[9007199254740993]}}`:            "field free.id[0]: 9007199254740993 would become",
		`{"at":"2027-01-05T08:00:00.0000000001Z"}`:      "field at: ",
		`{"extra":{"@type":"x/shop.Refund","order":1}}`: "field extra.order: shop.Refund has no such field",
		`{"parent":{"cash":true,"token":""}}`:           "field parent: ",
		`{} {}`:                                         "more content follows",
	} {
		if _, err := order.Encode(nil, []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestDecodeRefusesWhatWouldBeLost(t *testing.T) {
	s := compile(t, shop)
	refund := "0a0d" + hex.EncodeToString([]byte("x/shop.Refund"))
	for record, want := range map[string]string{
		"":                                  "message indexes",
		"0204":                              "message indexes",
		"040002":                            "message indexes", // the entries of a map
		"00" + "0801" + "00":                "truncated or damaged",
		"00" + "7801":                       "no field with the number 15",
		"00" + "1200" + "12021801":          "field lines[1]: shop.Order.Line has no field with the number 3",
		"00" + "0a00":                       "field order_id: the value has another type",
		"00" + "1206088080808010":           "field lines[0].qty: 4294967296 does not fit",
		"00" + "4a058080808010":             "field codes: 4294967296 does not fit",
		"00" + "1a01ff":                     "field note: the string is not valid UTF-8",
		"00" + "3213" + refund + "12021001": "field extra: shop.Refund has no field with the number 2",
		"00" + "32030a0178":                 `field extra: the Any holds "x"`,
	} {
		raw, _ := hex.DecodeString(record)
		if _, err := decode(s, raw); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", record, err, want)
		}
	}
}

func TestRecordsAreLimitedBeforeTheyAreDecoded(t *testing.T) {
	var nested []byte
	for range 300 {
		nested = protowire.AppendBytes([]byte{0x42}, nested)
	}
	wide := `syntax = "proto3"; message A { repeated A a = 1;`
	for i := 2; i < 500; i++ {
		wide += fmt.Sprintf("int32 field_with_a_long_name_%d = %[1]d;", i)
	}
	for _, c := range []struct {
		schema string
		record []byte
		want   string
	}{
		{shop, nested, "limit of 200 levels"},
		{shop, bytes.Repeat([]byte{0x12, 0}, 400_000), "limit of 1000000 values"},
		{wide + "}", bytes.Repeat([]byte{0x0a, 0}, 1000), "expands to more than"},
	} {
		if _, err := decode(compile(t, c.schema), append([]byte{0}, c.record...)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

// checkConversions checks that whatever is accepted in one direction has a stable round trip.
func checkConversions(t *testing.T, s *Schema, record, text []byte) {
	if encoded, err := messageNamed(t, s, "shop.Order").Encode(nil, text); err == nil {
		if _, err := decode(s, encoded); err != nil {
			t.Fatalf("cannot decode %s: %v", text, err)
		}
	}
	m, rest, err := s.MessageOf(record)
	if err != nil {
		return
	}
	decoded, err := m.Decode(rest)
	if err != nil {
		return
	}
	encoded, err := m.Encode(nil, decoded)
	if again, _ := decode(s, encoded); err != nil || !bytes.Equal(again, decoded) {
		t.Fatalf("%s became %s, %v", decoded, again, err)
	}
}

func sampleRecord(t testing.TB, s *Schema) []byte {
	record, err := messageNamed(t, s, "shop.Order").Encode(nil, []byte(fullOrder))
	if err != nil {
		t.Fatal(err)
	}
	return record
}

func FuzzConversions(f *testing.F) {
	s := compile(f, shop)
	f.Add(sampleRecord(f, s), []byte(fullOrder))
	f.Fuzz(func(t *testing.T, record, text []byte) { checkConversions(t, s, record, text) })
}

func TestMutatedSamples(t *testing.T) {
	s, random := compile(t, shop), tooltest.NewGenerator(t)
	record := sampleRecord(t, s)
	for range 2000 {
		checkConversions(t, s, random.Mutate(record), random.Mutate([]byte(fullOrder)))
	}
}

// A schema that is printed from its descriptor can have this form.
func TestMapsMayBeSpelledOutAsEntries(t *testing.T) {
	s := compile(t, `syntax = "proto3";
message A {
  repeated .A.LabelsEntry labels = 1;
  optional int32 line_count = 2;
  message LabelsEntry { option map_entry = true; string key = 1; string value = 2; }
}`)
	const text = `{"labels":{"a":"b"},"line_count":0}`
	record, err := messageNamed(t, s, "A").Encode(nil, []byte(text))
	if got, _ := decode(s, record); err != nil || string(got) != text {
		t.Errorf("got %s, %v", got, err)
	}
}
