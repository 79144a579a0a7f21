package registry

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json/jsontext"
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// binaryMember is the only member of an object that stands for binary data in a line.
	binaryMember = "$base64"
	// decodedKeyMember has a line's decoded key. The original stays, so that a forwarded record keeps its partition.
	decodedKeyMember = "decoded_key"
)

// convertLines converts a batch in the queue adapter's format records, where each line is an object
// such as {"key": "4711", "headers": {}, "value": {"$base64": "..."}}.
func (s *step) convertLines(ctx context.Context, c converter, in *sdk.StepInput, out *sdk.StepOutput) error {
	out.SetFormat(sdk.Format{Type: "json", Encoding: "UTF-8"})
	w := out.Replace("application/x-ndjson")
	lines := bufio.NewScanner(in.Content)
	lines.Buffer(nil, jsonvalue.MaxBytes)
	var converted []byte
	number := 0
	for lines.Scan() {
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		number++
		line, err := jsonvalue.Parse(lines.Bytes())
		if err == nil {
			converted, err = s.appendLine(ctx, converted[:0], c, line)
		}
		if sdk.IsBusy(err) {
			return err
		} else if err != nil {
			return sdk.At(position(number, line), err)
		}
		if _, err := w.Write(converted); err != nil {
			return err
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return sdk.At(position(number+1, nil), fmt.Errorf("the line exceeds the limit of %d MiB", jsonvalue.MaxBytes>>20))
	}
	out.Count(sdk.RecordCounts{In: int64(number), Out: int64(number)})
	return lines.Err()
}

func position(number int, line *jsonvalue.Value) string {
	if offset := line.Member("offset"); offset != nil {
		return fmt.Sprintf("record %d (offset %v)", number, offset)
	}
	return fmt.Sprint("record ", number)
}

// appendLine keeps all members other than the converted key and value. An encoded key replaces the decoded one.
func (s *step) appendLine(ctx context.Context, b []byte, c converter, line *jsonvalue.Value) ([]byte, error) {
	r, err := s.recordOf(line)
	if err == nil {
		err = c.convert(ctx, &r)
	}
	if err != nil {
		return nil, err
	}
	b = append(b, '{')
	keyMember := "key"
	if s.settings.Action == decode {
		keyMember = decodedKeyMember
	}
	if r.keySchema != nil {
		b = append(b, `"`+keyMember+`":`...)
		b = s.appendContent(b, r.key, r.keySchema.isText())
		b = append(b, ',')
	}
	for i := range line.Items {
		member := &line.Items[i]
		if r.keySchema != nil && (member.Name == keyMember || member.Name == decodedKeyMember) {
			continue
		}
		b, _ = jsonvalue.AppendString(b, member.Name) // it comes from JSON
		b = append(b, ':')
		if member.Name == "value" && r.schema != nil {
			b = s.appendContent(b, r.value, false)
		} else {
			b = append(b, member.Raw...)
		}
		b = append(b, ',')
	}
	return append(bytes.TrimSuffix(b, []byte(",")), "}\n"...), nil
}

// keyIn returns the key to convert, or nil. To encode, a key that a program has set wins over the decoded one.
func (s *step) keyIn(line *jsonvalue.Value) ([]byte, error) {
	key, decoded := line.Member("key"), line.Member(decodedKeyMember)
	isBinary := key.Member(binaryMember) != nil
	switch {
	case s.settings.KeySubject == "":
		return contentOf(key)
	case isBinary && decoded == nil:
		return nil, errors.New("it is binary, and the line has no " + decodedKeyMember +
			"; decode with key: true and keep that member in the mapping, or remove key_subject to leave the key unchanged")
	case isBinary, key == nil:
		return contentOf(decoded)
	}
	return contentOf(key)
}

func (s *step) recordOf(line *jsonvalue.Value) (r record, err error) {
	if line.Kind() != jsonvalue.Object {
		return r, errors.New(`each line must be an object such as {"key": "4711", "value": {...}}`)
	}
	r.hasHeader = func(name string) bool { return line.Member("headers").Member(name) != nil }
	if r.key, err = s.keyIn(line); err != nil {
		return r, inKey(err)
	}
	if r.value, err = contentOf(line.Member("value")); err != nil {
		return r, err
	}
	tombstone := line.Member("tombstone")
	if r.value == nil && (tombstone == nil || string(tombstone.Raw) != "true") {
		return r, errors.New(`value is missing or null; put the record's content in value, or set "tombstone": true to delete its key`)
	}
	return r, nil
}

// contentOf returns the bytes that a key or value stands for, as a port would read them.
func contentOf(v *jsonvalue.Value) ([]byte, error) {
	switch encoded := v.Member(binaryMember); {
	case v.Kind() == jsonvalue.Null:
		return nil, nil
	case v.Kind() == jsonvalue.String:
		return []byte(v.Text()), nil
	case encoded != nil:
		raw, err := base64.StdEncoding.DecodeString(encoded.Text())
		if err != nil || encoded.Kind() != jsonvalue.String || len(v.Items) > 1 {
			return nil, errors.New(binaryMember + " must be a string in base64, and its object's only member")
		}
		return raw, nil
	}
	return v.Raw, nil
}

// appendContent reverses contentOf. Decoded JSON goes into the line as it is, so that a mapping need not
// parse it, unless contentOf would then take it for something else.
func (s *step) appendContent(b, content []byte, isText bool) []byte {
	if s.settings.Action == encode {
		b = append(b, `{"`+binaryMember+`":"`...)
		return append(base64.StdEncoding.AppendEncode(b, content), `"}`...)
	}
	kind := jsontext.Value(content).Kind()
	if isText || kind == '"' || kind == 'n' || bytes.Contains(content, []byte(`"`+binaryMember+`"`)) {
		b, _ = jsonvalue.AppendString(b, content) // decoding has checked it
		return b
	}
	if bytes.ContainsAny(content, "\r\n") { // only between the tokens of a JSON Schema's record
		_ = (*jsontext.Value)(&content).Compact() // decoding has checked it
	}
	return append(b, content...)
}
