package registry

import (
	"context"
	"encoding/binary"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/avro"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/protobuf"
)

// Schema types, as a registry names them.
const (
	typeAvro     = "AVRO"
	typeProtobuf = "PROTOBUF"
	typeJSON     = "JSON"
)

const (
	// maxSchemaBytes limits a schema together with its references.
	maxSchemaBytes = 2 << 20
	// maxReferences counts direct and indirect ones.
	maxReferences = 100
)

var (
	errSchemaTooLarge    = fmt.Errorf("it exceeds the limit of %d MiB, including its references", maxSchemaBytes>>20)
	errTooManyReferences = fmt.Errorf("it exceeds the limit of %d references", maxReferences)
)

// source provides schemas. An error is [sdk.Busy] unless the schema is definitely unknown or unusable.
type source interface {
	byID(ctx context.Context, id int32) (*schema, error)
	bySubject(ctx context.Context, subject string, v version) (*schema, error)
}

// definition is the text of a schema, and of its references in the order in which they can be parsed.
type definition struct {
	schemaType, text string
	references       []reference
}

// reference has the name of an Avro type, or the path of a Protobuf import.
type reference struct{ name, text string }

func (d *definition) size() int {
	size := len(d.text)
	for _, r := range d.references {
		size += len(r.text)
	}
	return size
}

// schema is a compiled schema. avro and protobuf are both nil for a JSON Schema, which is not parsed.
type schema struct {
	id       int32
	size     int
	avro     *avro.Schema
	protobuf *protobuf.Schema
}

// compile takes the imports that are not references from files.
func (d *definition) compile(ctx context.Context, id int32, files map[string][]byte) (s *schema, err error) {
	s = &schema{id: id, size: d.size()}
	switch {
	case s.size > maxSchemaBytes:
		err = errSchemaTooLarge
	case len(d.references) > maxReferences:
		err = errTooManyReferences
	case d.schemaType == typeAvro:
		var texts []string
		for _, r := range d.references {
			texts = append(texts, r.text)
		}
		s.avro, err = avro.Parse(d.text, texts...)
	case d.schemaType == typeProtobuf:
		s.protobuf, err = protobuf.Compile(ctx, d.text, func(path string) (string, bool) { return d.findImport(path, files) })
	case d.schemaType != typeJSON:
		err = fmt.Errorf("its type is %.40q, but must be Avro, Protobuf or JSON Schema", d.schemaType)
	}
	if err != nil {
		return nil, unusable(id, err)
	}
	return s, nil
}

func unusable(id int32, err error) error { return fmt.Errorf("schema %d cannot be used: %w", id, err) }

// findImport falls back to the file with the shortest name that ends in the path.
func (d *definition) findImport(path string, files map[string][]byte) (string, bool) {
	if i := slices.IndexFunc(d.references, func(r reference) bool { return r.name == path }); i >= 0 {
		return d.references[i].text, true
	}
	names := slices.Sorted(maps.Keys(files))
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix("/"+name, "/"+path) })
	if len(names) == 0 {
		return "", false
	}
	return string(files[slices.MinFunc(names, func(a, b string) int { return len(a) - len(b) })]), true
}

// prefixBytes is the size of Confluent's prefix: a zero byte, and the schema's ID in big-endian order.
const prefixBytes = 5

// cutPrefix returns a record's schema ID and the rest.
func cutPrefix(record []byte) (id int32, rest []byte, _ error) {
	if len(record) < prefixBytes || record[0] != 0 || record[1] >= 0x80 { // IDs are not negative
		return 0, nil, fmt.Errorf("the content starts with %q instead of a zero byte and a schema ID, so it was not written with a schema registry",
			record[:min(len(record), 2*prefixBytes)])
	}
	return int32(binary.BigEndian.Uint32(record[1:])), record[prefixBytes:], nil
}

// decode returns the JSON of a record without its prefix, and the name of its type, if it has one.
func (s *schema) decode(record []byte) (text []byte, typeName string, err error) {
	switch {
	case s.avro != nil:
		text, err = s.avro.Decode(record)
		return text, s.avro.TypeOf(record), err
	case s.protobuf != nil:
		message, record, err := s.protobuf.MessageOf(record)
		if err != nil {
			return nil, "", err
		}
		text, err = message.Decode(record)
		return text, message.Name(), err
	}
	return record, "", checkJSON(record)
}

func checkJSON(text []byte) (err error) {
	if !jsontext.Value(text).IsValid() {
		_, err = jsonvalue.Parse(text) // for its error
	}
	return err
}

// isText reports whether a key is given as the content of its JSON string, without quotes.
func (s *schema) isText() bool { return s.avro != nil && s.avro.IsText() }

// encoder encodes with the schema of a target.
type encoder struct {
	*schema
	message *protobuf.Message
}

func (s *schema) encoderFor(t target) (e encoder, err error) {
	e.schema = s
	switch {
	case s.protobuf == nil && t.message != "":
		return e, fmt.Errorf("subject %s is not Protobuf; remove %smessage", t.subject, t.prefix)
	case s.protobuf == nil:
		return e, nil
	}
	if e.message, err = s.protobuf.Message(t.message); err != nil {
		return e, fmt.Errorf("set %smessage to a type of the Protobuf subject %s: %w", t.prefix, t.subject, err)
	}
	return e, nil
}

// encode returns a record with its prefix.
func (e encoder) encode(text []byte) (record []byte, err error) {
	record = binary.BigEndian.AppendUint32(make([]byte, 1, prefixBytes+len(text)), uint32(e.id))
	switch {
	case e.avro != nil:
		record, err = e.avro.Encode(record, text)
	case e.message != nil:
		record, err = e.message.Encode(record, text)
	default:
		record, err = append(record, text...), checkJSON(text)
	}
	return record, e.blame(err)
}

// blame adds the schema's ID to the error of a conversion.
func (s *schema) blame(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("schema %d: %w", s.id, err)
}

var errSchemaInHeader = errors.New("the record names its schema in a header, which is not supported; configure its producer to put the schema ID in a prefix")

// schemaHeaders are the headers in which Confluent's and Apicurio's serializers can name a schema. Such a
// record has no prefix, although its first bytes can look like one.
var schemaHeaders = struct{ key, value []string }{
	key:   []string{"__key_schema_id", "apicurio.key.globalId", "apicurio.key.contentId"},
	value: []string{"__value_schema_id", "apicurio.value.globalId", "apicurio.value.contentId"},
}
