package registry

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

var (
	decoding     = with{"action": decode}
	encoding     = with{"action": encode, "subject": "orders-value", "version": 1}
	decodingKeys = with{"action": decode, "key": true}
	encodingKeys = with{"action": encode, "subject": "orders-value", "version": 1, "key_subject": "orders-key", "key_version": "latest"}
)

func toBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func plus(settings with, key string, value any) with {
	all := with{key: value}
	for k, v := range settings {
		if k != key {
			all[k] = v
		}
	}
	return all
}

func TestEachTypeOfSchemaHasARoundTrip(t *testing.T) {
	r := startRegistry(t)
	r.add(3, "a.proto", with{"schemaType": typeProtobuf, "schema": `syntax = "proto3"; message A { int32 qty = 1; }`})
	r.add(4, "proto", with{"schemaType": typeProtobuf, "schema": `syntax = "proto3"; import "a.proto"; message B { A a = 1; }`, "references": refersTo("a.proto")})
	r.add(5, "json", with{"schemaType": typeJSON, "schema": "{}", "references": refersTo("missing")})
	r.add(6, "list", with{"schema": `{"type":"record","name":"List","fields":[{"name":"o","type":"shop.Order"}]}`, "references": refersTo("orders-value")})
	r.add(7, "either", with{"schema": `["List","shop.Order"]`, "references": refersTo("list", "orders-value")})
	decoder := r.open(t, decoding)
	for _, c := range []struct{ subject, message, record, text, typeName string }{
		{"orders-value", "", order, orderJSON, "shop.Order"},
		{"proto", "B", prefixed(4, "\x00\x0a\x00"), `{"a":{"qty":0}}`, "B"},
		{"json", "", prefixed(5, `{"a": 1.50}`), `{"a": 1.50}`, ""},
		{"either", "", prefixed(7, "\x00\x0a"), `{"List":{"o":{"qty":5}}}`, "List"},
		{"either", "", prefixed(7, "\x02\x0a"), `{"shop.Order":{"qty":5}}`, "shop.Order"},
	} {
		out := wantContent(t, decoder, c.record, c.text)
		if out.Context[typeProperty] != c.typeName || out.Context[idProperty] != string('0'+c.record[4]) || out.ContentType != "application/json" {
			t.Errorf("%s: got %v as %s", c.subject, out.Context, out.ContentType)
		}
		wantContent(t, r.open(t, with{"action": encode, "subject": c.subject, "version": 1, "message": c.message}), c.text, c.record)
	}
	_, err := run(t, decoder, prefixed(5, "{} x"))
	tooltest.WantFailure(t, err, "schema 5", "more content follows")
}

func TestRecordsWithoutAPrefixFail(t *testing.T) {
	s := startRegistry(t).open(t, decoding)
	for _, content := range []string{"", orderJSON, "\x00\x00\x00", "\x00\xff\x00\x00\x00a"} {
		_, err := run(t, s, content)
		tooltest.WantFailure(t, err, "not written with a schema registry")
	}
	_, err := run(t, s, order, headerPrefix+"__value_schema_id", "AQ==")
	tooltest.WantFailure(t, err, "in a header")
}

func TestKeysAndTombstones(t *testing.T) {
	r := startRegistry(t)
	decoder, encoder := r.open(t, decodingKeys), r.open(t, encodingKeys)
	for _, key := range [][]string{{kafkaKey, textKey}, {kafkaKey, toBase64(textKey), kafkaKeyType, "base64"}} {
		out := wantContent(t, decoder, "", "", append(key, bodyKind, "null")...)
		if out.Context[keyProperty] != "A7" || out.Context[kafkaKey] != key[1] || out.Context[idProperty] != "" {
			t.Errorf("got %q", out.Context)
		}
	}
	out := wantContent(t, encoder, "", "", keyProperty, "A7", bodyKind, "null")
	if out.Context[kafkaKey] != toBase64(textKey) || out.Context[kafkaKeyType] != "base64" {
		t.Errorf("got %q", out.Context)
	}
	out = wantContent(t, r.open(t, plus(encodingKeys, "key_property", "custom.id")), orderJSON, order, "custom.id", "A7")
	if out.Context[kafkaKey] != toBase64(textKey) {
		t.Errorf("got %q", out.Context)
	}

	wantContent(t, decoder, order, orderJSON)
	wantContent(t, encoder, orderJSON, order, sourceQueue, "orders")
	_, err := run(t, decoder, order, kafkaKey, "A7")
	tooltest.WantFailure(t, err, "key: the content starts with")
	for _, properties := range [][]string{nil, {sourceQueue, "orders", kafkaKey, "A7"}} {
		_, err = run(t, encoder, orderJSON, properties...)
		tooltest.WantFailure(t, err, "no property registry.key")
	}
}

func inLine(raw string) string { return `{"$base64":"` + toBase64(raw) + `"}` }

var originalKey = `"key":` + inLine(textKey)

func TestAKeyInABatchChangesOnlyOnRequest(t *testing.T) {
	r := startRegistry(t)
	tombstone := func(keys string) string { return `{` + keys + `,"tombstone":true}` + "\n" }
	decoded := tombstone(`"decoded_key":"A7",` + originalKey)
	wantContent(t, r.open(t, plus(decodingKeys, "format", formatRecords)), tombstone(originalKey), decoded)
	wantContent(t, r.open(t, plus(encoding, "format", formatRecords)), decoded, decoded)

	encoder := r.open(t, plus(encodingKeys, "format", formatRecords))
	for _, keys := range []string{`"key":"B8"`, `"decoded_key":"B8"`, `"decoded_key":"A7","key":"B8"`, originalKey + `,"decoded_key":"B8"`} {
		wantContent(t, encoder, tombstone(keys), tombstone(`"key":`+inLine(prefixed(2, "\x04B8"))))
	}
	_, err := run(t, encoder, tombstone(originalKey)) // it must not be encoded twice
	tooltest.WantFailure(t, err, "key: it is binary, and the line has no decoded_key")
}

func TestBatchesKeepTheirKeysHeadersAndTombstones(t *testing.T) {
	r := startRegistry(t)
	r.add(3, "map", with{"schema": `{"type":"map","values":"string"}`})
	r.add(4, "json", with{"schemaType": typeJSON, "schema": "{}"})
	lines := func(key, value string) string {
		return `{` + key + `,"headers":{"a":["b"]},"offset":17,"value":` + value + "}\n" +
			`{` + key + `,"tombstone":true,"value":null}` + "\n" + `{"key":null,"value":` + value + "}\n"
	}
	decoder := r.open(t, plus(decodingKeys, "format", formatRecords))
	for _, c := range []struct{ subject, record, decoded string }{
		{"orders-value", order, orderJSON},
		{"orders-key", textKey, `"\"A7\""`},
		{"map", prefixed(3, "\x02\x0e$base64\x00\x00"), `"{\"$base64\":\"\"}"`},
		{"json", prefixed(4, "null"), `"null"`},
	} {
		encoded, decoded := lines(originalKey, inLine(c.record)), lines(`"decoded_key":"A7",`+originalKey, c.decoded)
		if out := wantContent(t, decoder, encoded, decoded); out.Records.In != 3 || out.Records.Out != 3 {
			t.Errorf("got counts %+v", out.Records)
		}
		wantContent(t, r.open(t, plus(plus(encodingKeys, "format", formatRecords), "subject", c.subject)), decoded, encoded)
	}
	wantContent(t, decoder, lines(`"key":null`, inLine(prefixed(4, "[\n1]"))), lines(`"key":null`, "[1]"))
	for line, want := range map[string]string{
		`{"offset":19,"value":` + inLine(order+"x") + `}`:                     "record 4 (offset 19): schema 1: 1 trailing bytes",
		`{"headers":{"__value_schema_id":"x"},"value":` + inLine(order) + `}`: "in a header",
		orderJSON: "record 4: value is missing",
		"[]":      "must be an object",
	} {
		_, err := run(t, decoder, lines(`"key":null`, inLine(order))+line)
		tooltest.WantFailure(t, err, want)
	}
}

var testFiles = map[string][]byte{
	"order.avsc":                     []byte(orderSchema),
	"list.avsc":                      []byte(`{"type":"array","items":"shop.Order"}`),
	"order.proto":                    []byte(`syntax = "proto3"; import "google/type/money.proto"; message Order { google.type.Money total = 1; }`),
	"protos/google/type/money.proto": []byte(`syntax = "proto3"; package google.type; message Money { int64 units = 2; }`),
}

func TestSchemasFromFiles(t *testing.T) {
	s := mustOpen(t, steptest.Config{Files: testFiles, With: plus(decoding, "schemas", []with{
		{"id": 3, "file": "list.avsc", "references": []string{"order.avsc"}}, {"id": 4, "file": "order.proto"},
	})})
	wantContent(t, s, prefixed(3, "\x02\x0a\x00"), "["+orderJSON+"]")
	wantContent(t, s, prefixed(4, "\x00\x0a\x00"), `{"total":{"units":"0"}}`)
	_, err := run(t, s, order)
	tooltest.WantFailure(t, err, "schema 1 is not among the step's schema files")
}

func TestInvalidSettings(t *testing.T) {
	const url = "https://schemas.example"
	online, files := plus(decoding, "url", url), []with{{"id": 1, "file": "order.avsc"}}
	for want, settings := range map[string]with{
		"url: is required":              decoding,
		"rename it to test_schemas":     plus(online, "schemas", files),
		"needs no connection":           plus(plus(decoding, "schemas", files), "user", "a"),
		"cannot contain a login":        plus(decoding, "url", "https://a:b@schemas.example"),
		"must be one http":              plus(decoding, "url", "schemas.example"),
		"unencrypted":                   {"action": decode, "url": "http://schemas.example", "user": "a", "password": "b"},
		"user: is required":             plus(online, "password", "b"),
		"remove subject":                plus(online, "subject", "a"),
		"subject: is required":          plus(online, "action", encode),
		"version: is required":          {"action": encode, "url": url, "subject": "a"},
		"a number from 1":               {"action": encode, "url": url, "subject": "a", "version": "newest"},
		"no effect without key_subject": plus(online, "key_version", 1),
		"secrets.command_dir":           plus(online, "token_command", []string{"/bin/true"}),
		"not among the step's files":    plus(decoding, "schemas", []with{{"id": 1, "file": "other.avsc"}}),
		`"shop.Order" is not defined`:   plus(online, "test_schemas", []with{{"id": 1, "file": "list.avsc"}}),
		"listed twice":                  plus(decoding, "schemas", append(files, files...)),
		"no entry with subject":         plus(encoding, "schemas", files),
		"its message types are Order":   plus(encoding, "schemas", []with{{"id": 1, "file": "order.proto", "subject": "orders-value"}}),
	} {
		if _, err := steptest.Open(t, Step(), steptest.Config{With: settings, Files: testFiles}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %q", settings, err, want)
		}
	}
}
