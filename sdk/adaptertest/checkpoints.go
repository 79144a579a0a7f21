package adaptertest

import (
	"sync"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// checkpoints stands in for the ledger: a checkpoint outlives its handler, and is shared by all
// handlers of one test. The keys are checkpointKeys.
var checkpoints sync.Map

type checkpointKey struct {
	test     any
	location string
}

// noteCheckpoint loads or saves a checkpoint.
func (h *Handler) noteCheckpoint(m *adapterpb.Checkpoint) {
	key := checkpointKey{h.t, m.GetLocation()}
	answer := &adapterpb.Checkpointed{Location: m.GetLocation(), Id: m.GetId(), Upgraded: true}
	if m.GetSave() {
		checkpoints.Store(key, m)
	} else if saved, ok := checkpoints.Load(key); ok {
		answer.Data = saved.(*adapterpb.Checkpoint).GetData()
	}
	// The caller holds mu. The goroutine ends with the stream at the latest.
	go h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Checkpointed{Checkpointed: answer}})
}

// Position returns the position that a location has last saved, as operators see it.
func (h *Handler) Position(location string) string {
	saved, _ := checkpoints.Load(checkpointKey{h.t, location})
	m, _ := saved.(*adapterpb.Checkpoint)
	return m.GetPosition()
}

// SetPosition changes a location's position, as an operator does.
func (h *Handler) SetPosition(location, position string) error {
	h.t.Helper()
	a := h.ask("position", location, "", &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_SetPosition{SetPosition: &adapterpb.SetPosition{
		Location: location, Position: position}}})
	return wireErr(a.GetPositionSet().GetError())
}
