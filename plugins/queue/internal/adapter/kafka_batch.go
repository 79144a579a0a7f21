package adapter

import (
	"fmt"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/kafka"
	"github.com/fairlead-io/fairlead/sdk"
)

// batch configures how a receive location combines records into one message.
type batch struct {
	Messages  int          `json:"messages" jsonschema:"default=500,minimum=1,maximum=100000" jsonschema_description:"Maximum number of records per batch."`
	Bytes     int          `json:"bytes" jsonschema:"default=250000,minimum=1,maximum=64000000" jsonschema_description:"Maximum size of a batch in bytes. A larger record becomes a message of its own."`
	Wait      sdk.Duration `json:"wait" jsonschema:"default=1s" jsonschema_description:"How long to wait for more records after the first record of a batch arrives."`
	Separator string       `json:"separator" jsonschema:"minLength=1,maxLength=16" jsonschema_description:"Text appended to each record, 1 to 16 bytes. It is not appended to a record that already ends with it. Default: a newline."`
	Format    string       `json:"format,omitempty" jsonschema:"enum=records" jsonschema_description:"With records, each record is a line of JSON with its key, headers, time, offset and value, and a partition's batches stay in order. Default: only the values, with separator."`
}

// split configures how a send port splits a message into records.
type split struct {
	Separator string `json:"separator" jsonschema:"minLength=1,maxLength=16" jsonschema_description:"Text that separates records, 1 to 16 bytes. A trailing separator does not start another record. Default: a newline."`
	Format    string `json:"format,omitempty" jsonschema:"enum=records" jsonschema_description:"With records, each line is a JSON object with a record's value, and optionally its key and headers. Default: the text between separators is the value."`
}

// JSONSchemaExtend is called by package jsonschema.
func (batch) JSONSchemaExtend(s *jsonschema.Schema) { addLineFeed(s) }

// JSONSchemaExtend is called by package jsonschema.
func (split) JSONSchemaExtend(s *jsonschema.Schema) { addLineFeed(s) }

// addLineFeed sets the separator's default, which a struct tag cannot express.
func addLineFeed(s *jsonschema.Schema) {
	if separator, ok := s.Properties.Get("separator"); ok {
		separator.Default = "\n"
	}
}

// maxRecordsBytes keeps a batch within kafka.MaxSplit after escaping.
const maxRecordsBytes = 16_000_000

func (b *batch) check() []error {
	var errs []error
	if b.Messages < 1 || b.Bytes < 1 {
		errs = append(errs, sdk.PropertyErrorf("batch", "messages and bytes must be greater than 0"))
	}
	if b.Format != "" && b.Bytes > maxRecordsBytes {
		errs = append(errs, sdk.PropertyErrorf("batch", "bytes must be at most %d with format: records", maxRecordsBytes))
	}
	return append(errs, checkSeparator("batch", b.Separator, b.Format)...)
}

func checkSeparator(property, separator, format string) []error {
	if format != "" && separator != "\n" {
		return []error{sdk.PropertyErrorf(property, "separator cannot be combined with format: records; remove it")}
	}
	if n := len(separator); n == 0 || n > kafka.MaxSeparator {
		return []error{sdk.PropertyErrorf(property, "separator is %d bytes long; it must be 1 to %d bytes", n, kafka.MaxSeparator)}
	}
	return nil
}

// config returns the driver's batch settings, or nil if batching is off.
func (b *batch) config() *kafka.Batch {
	if b == nil {
		return nil
	}
	return &kafka.Batch{Messages: b.Messages, Bytes: b.Bytes, Wait: b.Wait.D(), Separator: b.Separator, Format: b.Format}
}

// transactionalID returns a send port's transactional ID. In a clustered host it is the same on
// every node, so that a new owner fences the previous one and ends its open transaction.
func transactionalID(env sdk.Env) string {
	if env.Epoch == 0 {
		return fmt.Sprintf("fairlead-%s-%s-%s", env.Cluster, env.Endpoint, env.Node)
	}
	return fmt.Sprintf("fairlead-%s-%s", env.Cluster, env.Endpoint)
}
