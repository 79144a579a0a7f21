package manifest

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Erase is [tracking.Store.Erase], but leaves a manifest without properties for a split message with parts that
// are not erased. Once the history is gone, only that manifest leads an erasure to the outputs of those parts.
func (s Searcher) Erase(ctx context.Context, erased map[string]bool) error {
	stubs := map[string][]byte{}
	for id := range erased {
		if stub := s.stubOf(id, erased); stub != nil {
			stubs[id] = stub
		}
	}
	err := s.Store.Erase(ctx)
	for id, stub := range stubs {
		err = errors.Join(err, s.Store.Content(id, tracking.ManifestPart, bytes.NewReader(stub)))
	}
	return err
}

// stubOf returns the manifest that must remain of an erased message, or nil.
func (s Searcher) stubOf(id string, erased map[string]bool) []byte {
	stored, _, err := s.Store.OpenContent(id, tracking.ManifestPart)
	if err != nil {
		return nil
	}
	defer stored.Close()
	data, err := io.ReadAll(io.LimitReader(stored, MaxBytes))
	if err != nil {
		return nil
	}
	m, found, err := s.decode(data)
	if err != nil || found == nil || !hasPartsLeft(id, found.PartsWithOutputs, erased) {
		return nil
	}
	kept := map[string]string{locationProperty: m.GetContext()[locationProperty], receivedProperty: m.GetContext()[receivedProperty]}
	findings := Findings{Name: found.Name, Key: found.Key, PartsExamined: true, PartsWithOutputs: found.PartsWithOutputs}
	stub, _ := Encode(&adapterpb.Message{Id: id, Context: kept}, findings, nil) // these values were encoded before
	return stub
}

func hasPartsLeft(id string, parts int, erased map[string]bool) bool {
	for i := range parts {
		if !erased[pipeline.PartID(id, i)] {
			return true
		}
	}
	return false
}
