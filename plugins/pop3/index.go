package main

import (
	"context"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// With split, the checkpoint holds the index of kept emails, until the server turns out to reuse UIDLs.

var (
	_ mail.Checkpointer  = (*source)(nil)
	_ mail.Fingerprinter = (*source)(nil)
)

// headerMark precedes a fingerprint that the header alone determines.
const headerMark = "h"

// LoadCheckpoint implements [mail.Checkpointer].
func (s *source) LoadCheckpoint(ctx context.Context) ([]byte, error) {
	return s.ids.store.LoadCheckpoint(ctx)
}

// SaveCheckpoint implements [mail.Checkpointer]. It never replaces the record of reused UIDLs.
func (s *source) SaveCheckpoint(ctx context.Context, index []byte) error {
	if err := s.acquire(ctx); err != nil {
		return err
	}
	defer s.free()
	if s.ids.reused {
		return nil
	}
	return s.ids.store.SaveCheckpoint(ctx, index)
}

// Fingerprint implements [mail.Fingerprinter].
func (s *source) Fingerprint(ctx context.Context, item sdk.Item) (string, error) {
	if err := s.acquire(ctx); err != nil {
		return "", err
	}
	defer s.free()
	id := s.ids.byKey[item.Key]
	if id.byHeader {
		return headerMark + id.sum, nil
	}
	return id.sum, nil
}

// SetFingerprint implements [mail.Fingerprinter].
func (s *source) SetFingerprint(ctx context.Context, item sdk.Item, fingerprint string) error {
	if err := s.acquire(ctx); err != nil {
		return err
	}
	defer s.free()
	if _, known := s.ids.byKey[item.Key]; !known {
		sum, byHeader := strings.CutPrefix(fingerprint, headerMark)
		s.ids.byKey[item.Key] = identity{sum: sum, byHeader: byHeader, size: max(item.Size, 0)}
	}
	return nil
}
