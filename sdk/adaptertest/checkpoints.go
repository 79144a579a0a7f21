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
	key, answer := checkpointKey{h.t, m.GetLocation()}, &adapterpb.Checkpointed{Location: m.GetLocation(), Id: m.GetId()}
	if m.GetSave() {
		checkpoints.Store(key, m.GetData())
	} else if data, ok := checkpoints.Load(key); ok {
		answer.Data = data.([]byte)
	}
	// The caller holds mu. The goroutine ends with the stream at the latest.
	go h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Checkpointed{Checkpointed: answer}})
}
