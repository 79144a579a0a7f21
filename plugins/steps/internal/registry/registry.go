// Package registry implements the registry step, which converts between JSON and the Avro, Protobuf
// or JSON Schema records of a schema registry.
//
// A record fails only if something is wrong with it or with the schema that it names. Any trouble
// with the registry is [sdk.Busy], so that messages wait.
package registry

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry/jsonvalue"
	"github.com/fairlead-io/fairlead/sdk"
)

// Properties that the step sets.
const (
	idProperty   = itemcontext.RegistrySchemaID
	typeProperty = itemcontext.RegistryType
	keyProperty  = itemcontext.RegistryKey
)

// Properties of the queue adapter.
const (
	headerPrefix  = "queue.header."
	kafkaKey      = headerPrefix + "Kafka-Key"
	kafkaKeyType  = "queue.header_type.Kafka-Key"
	bodyKind      = "queue.body_kind"
	sourceQueue   = "queue.destination"
	binaryKeyType = "base64"
	tombstoneKind = "null"
)

// Step returns the registry step. It is pure although it calls a registry, because it does so only for
// the first message of each schema, and a lookup outlives a canceled call.
func Step() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{
		Name: "registry", Summary: "Converts Avro, Protobuf and JSON Schema records to and from JSON, with a schema registry.",
		Context: []string{idProperty, typeProperty, keyProperty, kafkaKey, kafkaKeyType}, Pure: true,
	}, open)
}

type step struct {
	settings settings
	source   source
}

var _ sdk.StepWarner = (*step)(nil)

func open(ctx context.Context, s settings, env sdk.StepEnv) (sdk.Step, error) {
	if s.URL == "" {
		files, err := s.readFiles("schemas", s.Schemas, env.Files)
		return &step{s, files}, err
	}
	client, err := newClient(ctx, s, env.CommandDir)
	if err != nil {
		return nil, err
	}
	st := &step{s, newCache(client, env.Files)}
	// A check such as validate --live must try the registry. On a node, an outage is not the step's fault.
	if os.Getenv(checkwarning.TrialEnv) == "" {
		return st, nil
	}
	if s.Action == decode {
		err = client.ping(ctx)
	} else {
		_, err = st.encoders(ctx)
	}
	if err != nil {
		_ = st.Close() // it never fails
		return nil, err
	}
	return st, nil
}

// Close implements io.Closer.
func (s *step) Close() error {
	if c, ok := s.source.(*cache); ok {
		c.close()
	}
	return nil
}

// Warnings reports certificates that expire soon.
func (s *step) Warnings(now time.Time) []string {
	if warning := s.settings.ExpiryWarning(now); warning != "" {
		return []string{warning}
	}
	return nil
}

func (s *step) Process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	size := in.Content.Size()
	if size > jsonvalue.MaxBytes && s.settings.Format != formatRecords {
		return fmt.Errorf("the message has %d bytes; the limit for a record is %d MiB", size, jsonvalue.MaxBytes>>20)
	}
	var convert converter = decoder{s.source, s.settings.Key}
	if s.settings.Action == encode {
		var err error
		if convert, err = s.encoders(ctx); err != nil {
			return err
		}
	}
	largest := min(size, jsonvalue.MaxBytes) // of its records
	return memory.Hold(ctx, max(largest*memory.TreeFactor, int64(jsonvalue.MaxOutput(int(largest)))), func() error {
		if s.settings.Format == formatRecords {
			return s.convertLines(ctx, convert, in, out)
		}
		content := make([]byte, size)
		if _, err := io.ReadFull(in.Content, content); err != nil {
			return err
		}
		return s.convertMessage(ctx, convert, content, in, out)
	})
}
