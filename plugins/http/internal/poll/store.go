package poll

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
)

// ledger is the part of sdk.Env that stores a position.
type ledger interface {
	LoadCheckpoint(ctx context.Context) ([]byte, error)
	SavePosition(ctx context.Context, data []byte, position string) error
}

// storable is a position. Operators see its String.
type storable = fmt.Stringer

var errOtherSettings = errors.New("the stored position belongs to other values of records, since, paging.delta or paging.resume; restore them, or " + setPosition + "start to deliver everything again")

// store keeps a position in the cluster, as JSON.
type store struct {
	ledger ledger

	mu    sync.Mutex // held during a save
	saved []byte
}

func (s *store) load(ctx context.Context, position any) error {
	data, err := s.ledger.LoadCheckpoint(ctx)
	if err != nil || len(data) == 0 {
		return err
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	for _, value := range storedValues(position) {
		if d.More() && d.Decode(value) != nil {
			return errOtherSettings
		}
	}
	return nil
}

// storedValues returns the sequence of JSON values that stands for a position. That of a collection starts
// with an empty position, and has the baseline apart, where a node of release 0.8.0 ignores it.
func storedValues(position any) []any {
	if s, isScope := position.(*scope); isScope {
		return []any{&struct{}{}, s, &s.baseline}
	}
	return []any{position}
}

// save stores a position that guard protects. Concurrent calls share one commit.
func (s *store) save(ctx context.Context, guard *sync.Mutex, position storable) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	guard.Lock()
	data, text := encode(position), position.String()
	guard.Unlock()
	if bytes.Equal(data, s.saved) {
		return nil
	}
	s.saved = nil // a failed save may still take effect
	if err := s.ledger.SavePosition(ctx, data, text); err != nil {
		return fmt.Errorf("save the position: %w", err)
	}
	s.saved = data
	return nil
}

func encode(position any) []byte {
	var data bytes.Buffer
	e := json.NewEncoder(&data)
	e.SetEscapeHTML(false)
	for _, value := range storedValues(position) {
		_ = e.Encode(value) // positions and bodies hold only JSON values
	}
	return bytes.TrimSpace(data.Bytes())
}
