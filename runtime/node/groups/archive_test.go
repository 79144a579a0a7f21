package groups

import (
	"context"
	"errors"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestMessageThatIsTooLargeAsAWholeEvictsNothing(t *testing.T) {
	history, err := tracking.Open(tracking.Config{Dir: t.TempDir(), MaxBytes: tracking.LeastMaxBytes})
	if err != nil {
		t.Fatal(err)
	}
	defer history.Close(context.Background())
	gs := &Groups{cfg: Config{History: history}}
	const size = 300 << 10
	part := &adapterpb.Part{Size: size, Content: &adapterpb.Part_Inline{Inline: make([]byte, size)}}
	if err := gs.archive(t.Context(), &exchange.Message{Id: "one", Parts: []*adapterpb.Part{part}}, manifest.Findings{}); err != nil {
		t.Fatal(err)
	}
	err = gs.archive(t.Context(), &exchange.Message{Id: "two", Parts: []*adapterpb.Part{part, part}}, manifest.Findings{})
	if left := history.HasContent("one", 1); !errors.Is(err, tracking.ErrTooLarge) || len(left) != 1 {
		t.Errorf("got %v, and the earlier message has the parts %v", err, left)
	}
}
