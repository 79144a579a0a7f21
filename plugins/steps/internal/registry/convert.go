package registry

import (
	"context"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
	"github.com/fairlead-io/fairlead/sdk"
)

// record is a Kafka record, before or after its conversion.
type record struct {
	// key is nil if there is none, and value is nil for a tombstone.
	key, value []byte
	hasHeader  func(name string) bool

	// A converter sets these fields. schema is that of the value, or nil if the value is unchanged.
	schema   *schema
	typeName string
	// keySchema is nil if the key is unchanged.
	keySchema *schema
}

// converter converts a record in place.
type converter interface {
	convert(ctx context.Context, r *record) error
}

type decoder struct {
	source source
	keys   bool
}

func (d decoder) convert(ctx context.Context, r *record) (err error) {
	if r.value != nil {
		if slices.ContainsFunc(schemaHeaders.value, r.hasHeader) {
			return errSchemaInHeader
		}
		if r.value, r.schema, r.typeName, err = d.decode(ctx, r.value); err != nil {
			return err
		}
	}
	if !d.keys || r.key == nil {
		return nil
	}
	if slices.ContainsFunc(schemaHeaders.key, r.hasHeader) {
		return inKey(errSchemaInHeader)
	}
	if r.key, r.keySchema, _, err = d.decode(ctx, r.key); err != nil {
		return inKey(err)
	}
	if r.keySchema.isText() {
		r.key = []byte((&jsonvalue.Value{Raw: r.key}).Text())
	}
	return nil
}

func (d decoder) decode(ctx context.Context, content []byte) (text []byte, s *schema, typeName string, err error) {
	id, content, err := cutPrefix(content)
	if err != nil {
		return nil, nil, "", err
	}
	if s, err = d.source.byID(ctx, id); err != nil {
		return nil, nil, "", err
	}
	text, typeName, err = s.decode(content)
	return text, s, typeName, s.blame(err)
}

// inKey leaves an outage as it is, so that all waiting messages have the same reason.
func inKey(err error) error {
	if err == nil || sdk.IsBusy(err) {
		return err
	}
	return fmt.Errorf("key: %w", err)
}

// encoders has a nil schema for the part of a record that stays unchanged.
type encoders struct{ key, value encoder }

// encoders returns only errors that make messages wait, because they would affect every message.
func (s *step) encoders(ctx context.Context) (all encoders, _ error) {
	for _, t := range s.settings.targets() {
		e := &all.value
		if t.prefix != "" {
			e = &all.key
		}
		found, err := s.source.bySubject(ctx, t.subject, t.version)
		if err == nil {
			*e, err = found.encoderFor(t)
		}
		if err != nil {
			return all, sdk.Busy(err)
		}
	}
	return all, nil
}

func (e encoders) convert(_ context.Context, r *record) (err error) {
	if e.value.schema != nil && r.value != nil {
		r.schema = e.value.schema
		if r.value, err = e.value.encode(r.value); err != nil {
			return err
		}
	}
	if e.key.schema == nil || r.key == nil {
		return nil
	}
	r.keySchema = e.key.schema
	if e.key.isText() {
		if r.key, err = jsonvalue.AppendString(nil, r.key); err != nil {
			return inKey(err)
		}
	}
	r.key, err = e.key.encode(r.key)
	return inKey(err)
}
