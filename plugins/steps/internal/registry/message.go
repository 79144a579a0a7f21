package registry

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"strconv"

	"github.com/fairlead-io/fairlead/sdk"
)

// convertMessage converts a message that is one record. Its key is in a property.
func (s *step) convertMessage(ctx context.Context, c converter, content []byte, in *sdk.StepInput, out *sdk.StepOutput) (err error) {
	r := record{value: content, hasHeader: func(name string) bool {
		_, ok := in.Context[headerPrefix+name]
		return ok
	}}
	if len(content) == 0 && in.Context[bodyKind] == tombstoneKind {
		r.value = nil
	}
	if r.key, err = s.keyOf(in.Context); err != nil {
		return err
	}
	if err := c.convert(ctx, &r); err != nil {
		return err
	}
	decoded := s.settings.Action == decode
	switch {
	case r.keySchema == nil:
	case decoded: // the original stays, so that a forwarded record keeps its partition
		out.Set(keyProperty, string(r.key))
	default:
		out.Set(kafkaKey, base64.StdEncoding.EncodeToString(r.key))
		out.Set(kafkaKeyType, binaryKeyType)
	}
	if r.schema == nil {
		return nil
	}
	out.Set(idProperty, strconv.Itoa(int(r.schema.id)))
	if r.typeName != "" {
		out.Set(typeProperty, r.typeName)
	}
	contentType := "application/octet-stream"
	if decoded {
		contentType = "application/json"
		out.SetFormat(sdk.Format{Type: "json", Encoding: "UTF-8"})
	}
	_, err = out.Replace(contentType).Write(r.value)
	return err
}

// keyOf returns the key to convert, or nil.
func (s *step) keyOf(properties map[string]string) ([]byte, error) {
	received, hasKey := properties[kafkaKey]
	switch {
	case s.settings.Key && hasKey && properties[kafkaKeyType] == binaryKeyType:
		key, err := base64.StdEncoding.DecodeString(received)
		if err != nil {
			return nil, fmt.Errorf("%s is not base64, although %s says so", kafkaKey, kafkaKeyType)
		}
		return key, nil
	case s.settings.Key && hasKey:
		return []byte(received), nil
	case s.settings.KeySubject == "":
		return nil, nil
	}
	property := cmp.Or(s.settings.KeyProperty, keyProperty)
	if key, ok := properties[property]; ok {
		return []byte(key), nil
	}
	if s.settings.KeyProperty != "" {
		return nil, fmt.Errorf("the message has no property %s for its key; check key_property", property)
	}
	if !hasKey && properties[sourceQueue] != "" { // the received record had no key either
		return nil, nil
	}
	return nil, fmt.Errorf("the message has no property %s for its key; decode it with key: true, or set key_property", property)
}
