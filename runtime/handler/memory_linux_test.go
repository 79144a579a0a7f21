package handler

import (
	"errors"
	"testing"

	"github.com/fairlead-io/fairlead/internal/race"
)

const hostMemory = 96 << 20

func TestAProcessThatTakesTooMuchMemoryIsEnded(t *testing.T) {
	s, _, _ := spec(t, "good")
	s.Memory = hostMemory
	h := start(t, s)
	poll(t, h, "hoard")
	await(t, h.Done(), "the end of the handler")
	if err := h.Err(); !errors.Is(err, ErrMemory) {
		t.Errorf("got %v, want ErrMemory", err)
	}
	wantText(t, h.Err().Error(), "adapter good", "hosts.intake.limits.memory allows 96")
}

// A process may use more in all than it may have at once. Without the variable for the collector
// its garbage alone would take it past the limit.
func TestAProcessNearItsLimitOfMemoryCollectsItsGarbage(t *testing.T) {
	if race.Enabled {
		t.Skip("the race detector's own memory exceeds the limit")
	}
	t.Setenv("GOGC", "1000000")
	t.Setenv("GOMEMLIMIT", "100GiB") // of the runtime itself
	s, heard, _ := spec(t, "good")
	s.Memory = hostMemory
	h := start(t, s)
	for range 3 {
		poll(t, h, "waste")
		heard.state(t, "waste")
		h.checkMemory()
	}
	select {
	case <-h.Done():
		t.Errorf("killed: %v", h.Err())
	default:
	}
}
